"""`holdfast support-bundle`, and the plugin under the real sos, against a lab whose statefile needs CHAP."""

import json
import secrets
import shutil
import tarfile
from pathlib import Path

import pytest

from lab import TREE, Broken, expect, run
from lab.guest import Guest

PLUGINS = Path(pytest.importorskip("sos.report.plugins").__file__).parent
private_machine = pytest.importorskip("lab.browser").private_machine

pytestmark = [pytest.mark.page, pytest.mark.needs("sos", "/usr/lib/cockpit/cockpit-ws"),
              pytest.mark.pool(statefile="iscsi", vms=0, why="it has a CHAP secret")]
CONFIGURATION = Path("/etc/holdfast/holdfast.toml")
PASSWORD = secrets.token_hex(4)


def unpack(archive, hidden):
    """Returns the files by name, after a search for the secrets."""
    with tarfile.open(archive) as tar:
        files = {member.name: tar.extractfile(member).read() for member in tar if member.isfile()}
    for name, content in files.items():
        for kind, secret in hidden.items():
            if secret in content:
                raise Broken(f"{name} holds {kind}")
    expect(archive.stat().st_mode & 0o077 == 0, f"others can read {archive}")
    return {Path(name).name: content for name, content in files.items()}


def expect_complete(files):
    expect(json.loads(files["status.json"])["host"] == "lab1", "status.json is not lab1's status")
    for name, phrase in [("vms.json", b"vm-secret"), ("holdfast.toml", b"[fencing]"), ("statefile.json", b"lab3")]:
        expect(phrase in files[name], f"{name} lacks {phrase}: {files[name]}")
    expect(any(name.endswith(".flight") for name in files), "there is no flight recording")


@pytest.fixture
def work(pool):
    """The folder of a private machine that has lab1's configuration, with a password in a comment and in a VM."""
    Guest(pool, "vm-secret", f"<graphics type='vnc' passwd='{PASSWORD}'/>").enter()
    with private_machine(pool.programs, pool.root / "lab1/run") as work:
        CONFIGURATION.parent.mkdir(exist_ok=True)
        CONFIGURATION.write_text(f"{pool.configuration('lab1').read_text()}\n# {PASSWORD}\n")
        yield work


@pytest.fixture
def hidden(pool):
    settings = pool.local_settings("lab1")
    chap = dict(line.split(None, 1) for line in Path(settings["statefile"]["chap-file"]).read_text().splitlines())
    keys = {"the pool's key": json.loads((pool.root / "lab1/state/pool/configuration.json").read_text())["keys"]["current"],
            "the host's key": Path(settings["pool"]["host-key-file"]).read_text().split()[0]}
    return {"the CHAP secret": chap["secret"].encode(), "a password": PASSWORD.encode(),
            **{name: key.encode() for name, key in keys.items()},
            **{f"the bytes of {name}": bytes.fromhex(key) for name, key in keys.items()}}


def test_the_bundle_and_sos_have_everything_but_the_secrets(pool, work, hidden):
    command = [*pool.on_network("lab1"), work / "bin/holdfast", "support-bundle", "--output", work / "whole.tar.gz"]
    run(*command)
    expect_complete(unpack(work / "whole.tar.gz", hidden))
    assert run(*command, check=False).returncode == 73, "an existing archive is not overwritten"

    shutil.copytree(PLUGINS, work / "plugins")
    shutil.copy(TREE / "integrations/sos/holdfast.py", work / "plugins")
    run("mount", "--bind", work / "plugins", PLUGINS)
    run(*pool.on_network("lab1"), "env", "PATH=/usr/local/bin:/usr/bin:/usr/sbin", "sos", "report", "--batch", "--quiet",
        "--only-plugins", "holdfast", "--tmp-dir", work)
    expect_complete(unpack(next(work.glob("sosreport-*.tar.?z")), hidden))


def test_a_bundle_needs_neither_a_daemon_nor_a_valid_configuration(work, hidden):
    with CONFIGURATION.open("a") as file:
        file.write(f'[unknown]\nlogin = "{PASSWORD}"\nbroken {PASSWORD}\n')
    run(work / "bin/holdfast", "support-bundle", "--output", work / "broken.tar.gz", "--run-directory", work / "nowhere")
    files = unpack(work / "broken.tar.gz", hidden)
    assert b"does not answer" in files["status.txt"] and b"[fencing]" in files["holdfast.toml"], files["CONTENTS"]
