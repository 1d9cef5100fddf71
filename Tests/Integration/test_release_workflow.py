"""The job that has the signing key runs only code that is pinned by its hash."""

import os
import re

import pytest

from lab import TREE, run

JOBS = re.split(r"^  (?=[\w-]+:$)", (TREE / ".github/workflows/release.yml").read_text(), flags=re.M)
SIGNING = "\n".join(job for job in JOBS if "secrets.SIGNING_KEY" in job)


def test_it_uses_no_action_and_no_image():
    assert SIGNING and not re.search(r"(uses|image|container):", SIGNING)


def test_it_builds_nothing():
    assert not re.search(r"\b(make|swift|pip|install-deps)\b", SIGNING)


def test_the_dependencies_of_the_build_are_pinned():
    packages = re.findall(r"\.package\(.*", (TREE / "Package.swift").read_text())
    assert packages and all("exact:" in line for line in packages)
    requirements = (TREE / "scripts/site/requirements.txt").read_text().replace("\\\n", "").splitlines()
    assert all("--hash=sha256:" in line for line in requirements if not line.startswith("#"))


@pytest.mark.needs("dpkg-deb", "apt-ftparchive", "gpg", "gpgv", "gpg-agent")
def test_packages_are_signed_without_their_build(tmp_path):
    (tmp_path / "tree/DEBIAN").mkdir(parents=True)
    (tmp_path / "tree/DEBIAN/control").write_text("Package: holdfast\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: empty\n")
    (unsigned := tmp_path / "unsigned/debian13").mkdir(parents=True)
    run("dpkg-deb", "--build", tmp_path / "tree", unsigned)
    sign, options = (TREE / "packaging/sign.sh", "unsigned", "signed"), {"cwd": tmp_path, "env": {**os.environ, "SCRATCH": "."}}
    run(*sign, **options)
    run("gpg", "--homedir", "signing-key", "--dearmor", "--output", "key.gpg", "signed/debian13/holdfast.asc", **options)
    for signature in ["signed/SHA256SUMS.asc", "signed/SHA256SUMS"], ["signed/debian13/InRelease"]:
        run("gpgv", "--keyring", "./key.gpg", *signature, **options)
    (unsigned / "key.deb").symlink_to(tmp_path / "key.gpg")
    assert run(*sign, check=False, **options).returncode and not (tmp_path / "signed/debian13/key.deb").exists()
