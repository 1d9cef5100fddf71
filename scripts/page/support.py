#!/usr/bin/python3
"""Tests `holdfast support-bundle`, and the plugin under the real sos, against a lab whose statefile needs CHAP.

usage: scripts/page/support.py PROGRAMS      (root)
Exit status: 0 passed; 1 a secret got out; 2 any other failure.
"""

import json
import os
import secrets
import shutil
import sys
import tarfile
import tomllib
from pathlib import Path

sys.dont_write_bytecode = True
import sos.report.plugins
from browser import TREE, Broken, expect, private_machine, run

LAB = os.environ.get("HOLDFAST_LAB_ID", "support")
HOST = Path("/run/holdfast-lab") / LAB / "lab1"
CONFIGURATION = Path("/etc/holdfast/holdfast.toml")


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
    for name, phrase in [("vms.json", b"vm-secret"), ("holdfast.toml", b"[timing]"), ("statefile.txt", b"lab3")]:
        expect(phrase in files[name], f"{name} lacks {phrase}: {files[name]}")
    expect(any(name.endswith(".flight") for name in files), "there is no flight recording")


def play(work):
    CONFIGURATION.parent.mkdir(exist_ok=True)
    text = (HOST / "holdfast.toml").read_text()
    settings, password = tomllib.loads(text), secrets.token_hex(12)
    key = Path(settings["pool"]["key-file"]).read_text().split()[0]
    chap = dict(line.split(None, 1) for line in Path(settings["statefile"]["chap-file"]).read_text().splitlines())
    hidden = {"the key": key.encode(), "the key's bytes": bytes.fromhex(key), "the CHAP secret": chap["secret"].encode(),
              "a password": password.encode()}
    CONFIGURATION.write_text(f"{text}\n# {password}\n")
    run(work / "bin/holdfast", "vm", "register", "vm-secret", "--memory", "16MiB", "--", "/usr/bin/env", f"KEY={password}", "sleep", "1d")
    inside = ["ip", "netns", "exec", f"hfl-{LAB}-lab1"]

    run(*inside, work / "bin/holdfast", "support-bundle", "--output", work / "whole.tar.gz")
    files = unpack(work / "whole.tar.gz", hidden)
    expect_complete(files)
    print(f"support-bundle: {len(files)} files, no secret\n{files['CONTENTS'].decode()}")
    again = run(work / "bin/holdfast", "support-bundle", "--output", work / "whole.tar.gz", check=False)
    expect(again.returncode == 73, f"an existing archive: {again.stdout}")

    plugins = Path(sos.report.plugins.__file__).parent
    shutil.copytree(plugins, work / "plugins")
    shutil.copy(TREE / "integrations/sos/holdfast.py", work / "plugins")
    run("mount", "--bind", work / "plugins", plugins)
    print(run(*inside, "env", "PATH=/usr/local/bin:/usr/bin:/usr/sbin", "sos", "report", "--batch", "--quiet", "--only-plugins", "holdfast",
              "--tmp-dir", work).stdout.strip())
    expect_complete(unpack(next(work.glob("sosreport-*.tar.?z")), hidden))
    print("sos report: complete, no secret")

    CONFIGURATION.write_text(f'{text}\n[unknown]\nlogin = "{password}"\nbroken {password}\n')
    run(work / "bin/holdfast", "support-bundle", "--output", work / "broken.tar.gz", "--run-directory", work / "nowhere")
    files = unpack(work / "broken.tar.gz", hidden)
    expect(b"does not answer" in files["status.txt"] and b"[timing]" in files["holdfast.toml"], files["CONTENTS"])
    print("without a daemon and with a broken configuration: written, no secret")


def main():
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    programs = Path(sys.argv[1]).absolute()
    with private_machine(programs, HOST / "run") as work:
        try:
            run(programs / "holdfast-lab", "up", "--id", LAB, "--profile", "default", "--statefile", "iscsi")
            play(work)
        finally:
            run(programs / "holdfast-lab", "down", "--id", LAB, check=False)


if __name__ == "__main__":
    try:
        main()
    except Exception as error:
        print(f"support: {type(error).__name__}: {error}", file=sys.stderr)
        sys.exit(1 if isinstance(error, Broken) else 2)
