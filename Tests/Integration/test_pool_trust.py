"""Only a member's signature removes a host, a closed token opens nothing, and a recovery knows who has answered."""

import hashlib
import json
import os
import pty
import re
import select
import shutil
import struct

import pytest

from lab import expect, happens, run, within
from lab.bare import BarePool
from lab.recovering import RecoveringPool

pytestmark = pytest.mark.pool(hosts=2, vms=0)
as_one_file = pytest.mark.pool(statefile="file", why="the case reads or writes it as one file")
in_one_lab = pytest.mark.pool(**as_one_file.kwargs, shared=True)


def configuration(pool, host="lab1"):
    return json.loads((pool.root / host / "state/pool/configuration.json").read_text())


def crc32c(data, value=0xFFFFFFFF):
    for byte in data:
        value ^= byte
        for _ in range(8):
            value = value >> 1 ^ 0x82F63B78 * (value & 1)
    return value ^ 0xFFFFFFFF


def change_parcel(pool, position, change):
    """Edits the JSON of a parcel of lab1 without any key. The checksum is right afterwards, and the message code is zeros."""
    with open(pool.root / "disks/statefile", "r+b") as file:
        found = re.search(rb"(HFcf.{20}).{4}(\0%c\0\0)" % position, data := file.read(16 << 20), re.S)
        fields, _ = json.JSONDecoder().raw_decode(data[found.end():found.end() + 4096].decode("latin-1"))
        line = json.dumps(fields | change).encode() + b"\n"
        record = found[1] + struct.pack("<I", len(line) + 68) + found[2] + line + bytes(32)
        file.seek(found.start())
        file.write((record + struct.pack("<I", crc32c(record))).ljust(4096, b"\0"))


def new_token(pool, *words):
    """With the name that it has among the readers of a copy (formats.md, Parcels)."""
    token = pool.token(*words)
    key = next(one["publicKey"] for one in configuration(pool)["tokens"] if one["publicKey"].startswith(token["id"]))
    return token | {"reader": hashlib.sha256(bytes.fromhex(key)).hexdigest()[:16]}


def epochs_open_to(pool, token):
    """The epochs of the copies on the statefile that are sealed to this token."""
    with open(pool.root / "disks/statefile", "rb") as file:
        lines = re.findall(rb"HFcf.{28}(\{[ -~]*\"readers\"[ -~]*)\n", file.read(16 << 20), re.S)
    return {heading["epoch"] for heading in map(json.loads, lines) if token["reader"] in heading["readers"]}


@as_one_file
def test_an_unsigned_removal_erases_no_keys(pool):
    """While the hosts are off, somebody without a key makes one copy name a later epoch and no reader."""
    epoch = configuration(pool)["epoch"] + 1
    pool.fault("power-off", "all")
    change_parcel(pool, 0, {"epoch": epoch})
    change_parcel(pool, 1, {"epoch": epoch, "readers": {}, "signatures": {}})
    pool.fault("power-on", "all")

    def erased():
        return [host for host in pool.hosts if not (pool.root / host / "state/pool/configuration.json").exists()]

    happens(30, lambda: erased() == pool.hosts)
    assert not erased(), f"{erased()} have erased the pool's keys"


@in_one_lab
def test_a_rotation_does_not_hand_the_new_key_to_a_leaked_token(pool):
    """SECURITY.md advises just this command after a leak, or after the removal of a host, which may know a token."""
    token, former = new_token(pool), configuration(pool)["keys"]["current"]
    within(20, "the token opens the configuration", lambda: epochs_open_to(pool, token))
    pool.holdfast("pool", "key", "rotate", "--yes")
    pool.wait_until_whole()
    now = configuration(pool)
    assert now["keys"]["current"] != former and now["epoch"] not in epochs_open_to(pool, token), "the new key is sealed to the token"


@in_one_lab
def test_a_revoked_token_does_not_find_the_present_key_on_the_statefile(pool):
    """lab2 is off, so it does not rewrite its copy. The same holds for a token that expires."""
    token, brief = new_token(pool), new_token(pool, "--expires", "40s")
    pool.wait_until_whole()
    expect(epochs_open_to(pool, brief), "the token is open at first")
    pool.bury("lab2")
    pool.holdfast("pool", "tokens", "revoke", token["id"])
    for closed, seconds in (token, 20), (brief, 45):
        assert happens(seconds, lambda: not epochs_open_to(pool, closed)), \
            f"the token still opens the copies of epoch {epochs_open_to(pool, closed)}, which have the key in use"


@in_one_lab
def test_the_printed_join_command_has_no_token_as_an_argument(pool):
    """Every local user sees arguments, and the shell's history keeps them."""
    token = pool.token()
    assert not re.search(f"holdfast pool join .*{token['token']}", token["joinCommand"])


@in_one_lab
def test_the_history_has_the_login_account_whatever_the_caller_says(pool):
    """The kernel keeps the login UID through sudo."""
    on_host = "nsenter", "--pid", "--target", pool.pid("lab1", "holdfastd")
    login = *on_host, "sh", "-c", 'echo 65534 >/proc/self/loginuid && exec "$@"', "sh", "env", "SUDO_USER=eve", "LOGNAME=eve"
    if run(*login, "true", check=False).returncode:
        pytest.skip("this kernel lets no process set its login UID")
    run(*login, *pool.command("lab1", "pool", "set", "stop-grace=7min", "--yes", "--by", "eve"))
    run(*login, *pool.command("lab1", "pool", "tokens", "new"))
    run(*login, *pool.command("lab1", "pool", "set-master", "lab2", "--by", "eve"))
    within(30, "lab2 is the master", lambda: pool.master() == "lab2")
    within(30, "it is recorded", lambda: "nobody (for eve) asked: make lab2 master" in pool.holdfast("history").stdout)
    history = pool.holdfast("history").stdout
    assert re.search(r"nobody \(for eve\) asked: .*stop-grace", history) and "nobody asked: make the token" in history, history
    assert "nobody (for eve) asks: make lab2 master" in pool.log("lab1")
    pool.set("stop-grace=")


@pytest.mark.pool(kind=BarePool)
def test_the_join_command_asks_for_the_token_and_does_not_show_it(pool):
    token, (terminal, line), shown = pool.form(1), pty.openpty(), bytearray()

    def shows(text):
        while select.select([terminal], [], [], 0)[0]:
            shown.extend(os.read(terminal, 4096))
        return text in shown

    words = pool.command("lab2", "pool", "join", pool.place("lab2"), *pool.setup("lab2"))
    job = pool.spawn("setsid", "--ctty", "--wait", *words, stdin=line, stdout=line, stderr=line)
    within(30, "it asks", lambda: shows(b"Token:"))
    os.write(terminal, token.encode() + b"\n")
    within(120, "lab2 joins", lambda: shows(b"lab2 is armed") & (job.poll() is not None))
    assert job.returncode == 0 and token.encode() not in shown


def rotation(pool, host):
    return pool.command(host, "pool", "key", "rotate", "--host-key", "--yes", "--config", pool.configuration(host))


def rotate_host_key(pool, host):
    run(*rotation(pool, host))


@pytest.mark.pool(hosts=3, vms=2)
def test_a_host_key_is_replaced_while_the_vms_run(pool):
    """lab3 is off meanwhile, and knows only the former keys. Later the former key of lab2 is put to use."""
    pool.power_off("lab3")
    # The first request waits for the death of lab3. Three more keys would push its key out of the file.
    for _ in range(4):
        run("timeout", "--signal=INT", 1, *rotation(pool, "lab1"), check=False)
    pool.bury("lab3")
    within(60, "the rotation ends", lambda: "host key of lab1" in configuration(pool)["history"][-1]["text"] and not configuration(pool).get("work"))
    within(60, "every VM runs", pool.all_vms_run)
    before, services, former = pool.guests(), pool.services(), configuration(pool)
    shutil.copy(key := pool.root / "lab2/host.key", leaked := pool.work / "leaked.key")
    for host in "lab1", "lab2":
        rotate_host_key(pool, host)
    now = configuration(pool)
    assert now["keys"]["current"] != former["keys"]["current"]
    assert [one["publicKey"] != other["publicKey"] for one, other in zip(now["hosts"], former["hosts"])] == [True, True, False]
    assert pool.services() == services, "nothing restarts"
    pool.heal()
    restarted = pool.daemon_run("lab2")
    run("kill", "-HUP", pool.pid("lab2", "holdfastd"))
    within(60, "the daemon starts with its new key", lambda: pool.daemon_run("lab2") != restarted and pool.is_well("lab2"))
    pool.expect_untouched(before)

    (stolen := pool.work / "stolen.toml").write_text(pool.configuration("lab2").read_text().replace(str(key), str(leaked)))
    result = run(*pool.command("lab2", "statefile", "move", pool.second, "--dry-run", "--config", stolen), check=False)
    assert result.returncode and "lab1: it does not accept this host's order" in result.stdout, result.stdout


@pytest.mark.pool(kind=RecoveringPool, vms=1)
@pytest.mark.parametrize("is_removed", [False, True], ids=["member", "removed"])
def test_a_rotation_after_a_recovery_leaves_one_pool(pool, is_removed):
    """lab1 misses the recovery and the rotation. It then boots on the former statefile, which still works [RECOVER-4]."""
    guest = pool.lab_vms["vm-db"]
    pool.fault("power-off", "all")
    pool.away.add("lab1")
    pool.may_reset("lab1")
    pool.fault("cut-storage", "lab2", "--error")
    pool.power_on("lab2")
    within(120, "lab2 is recovered", lambda: pool.recover("--off", "lab1", place=pool.root / "disks/of-lab2", on="lab2"))
    within(90, "the VM runs", lambda: guest.emulators() or guest.ask("start", "--force"))
    guest.counts_on()
    within(30, "the key is rotated", lambda: pool.holdfast("pool", "key", "rotate", "--yes"))
    rotate_host_key(pool, "lab2")
    if is_removed:
        pool.holdfast("pool", "remove", "lab1", "--yes")
        pool.holdfast("pool", "key", "rotate", "--yes")
    pool.power_on("lab1")
    guest.stays_single(120)
    if is_removed:
        assert "was recovered at" in pool.status("lab1")["statefile"]["error"]
    else:
        assert pool.status("lab1")["statefile"]["path"].endswith("of-lab2") and pool.is_well("lab1")


@pytest.mark.pool(kind=RecoveringPool, vms=1)
def test_no_host_answers_a_recovery_for_another(pool):
    """lab2 works, and runs the VM. lab1 has lost the statefile, and its datagrams for lab2 arrive at its own address."""
    pool.move("vm-db", "lab2")
    pool.may_reset("lab1")
    pool.fault("cut-storage", "lab1", "--error")
    pool.fault("cut-network", "lab1")
    within(120, "lab2 goes on alone", lambda: pool.status("lab2")["liveset"] == ["lab2"])
    within(60, "lab1 misses lab2", lambda: pool.refuses_recovery("lab2 does not answer", place=pool.root / "disks/of-lab1") or True)
    run(*pool.on_network("lab1"), "nft", "add table ip wrong; add chain ip wrong out { type nat hook output priority -100; };"
        "add rule ip wrong out ip daddr 10.77.0.2 udp dport 694 dnat to 10.77.0.1")
    result = pool.recover("--dry-run", place=pool.root / "disks/of-lab1", check=False)
    assert result.returncode, f"the recovery would go on, although lab2 was never asked: {result.stdout}"


@pytest.mark.pool(kind=RecoveringPool, vms=1)
def test_a_removed_host_only_keeps_a_booting_host_out(pool):
    """lab2 never hears of its removal, and is recovered alone. First lab1 runs, and is said to be off [RECOVER-5]."""
    guest = pool.lab_vms["vm-db"]
    guest.ask("stop", "--force")
    pool.bury("lab2")
    pool.holdfast("pool", "remove", "lab2", "--yes")
    pool.holdfast("pool", "key", "rotate", "--yes")
    pool.fault("cut-storage", "lab2", "--error")
    pool.power_on("lab2")
    within(90, "lab1 contradicts", lambda: pool.refuses_recovery("lab1 answers", "--off", "lab1", on="lab2", place=pool.root / "disks/of-lab2") or True)
    run(*pool.on_network("lab2"), "nft", "add table ip mute; add chain ip mute in { type filter hook input priority 0; };"
        "add rule ip mute in ip saddr 10.77.0.1 udp sport 694 drop")
    pool.recover("--off", "lab1", place=pool.root / "disks/of-lab2", on="lab2")
    within(30, "lab1 hears of it", lambda: "This pool goes on" in pool.log("lab1"))
    pool.holdfast("vm", "start", "vm-db", on="lab1")
    guest.counts_on()
    assert pool.is_well("lab1"), "a removed host gets no member fenced"

    pool.power_off("lab1")
    within(60, "the operator starts the VM", lambda: pool.holdfast("vm", "start", "vm-db", "--force", on="lab2"))
    guest.counts_on()
    pool.away.discard("lab1")
    pool.hosts = ["lab2"]
    pool.power_on("lab1")
    guest.stays_single(60)
    assert "a host that this one has removed" in pool.status("lab1")["statefile"]["error"]

    # lab1 remembers that, until the operator has switched lab2 off and says so.
    pool.power_off("lab2")
    pool.fault("reset", "lab1")
    pool.hosts = ["lab1"]
    within(60, "it still stays out", lambda: "clear-quarantine" in pool.status("lab1")["statefile"].get("error", ""))
    pool.holdfast("host", "clear-quarantine")
    within(120, "it joins", lambda: pool.is_well("lab1"))


class TwoOfThree(RecoveringPool):
    def make(self):
        self.form(2)


@pytest.mark.pool(kind=TwoOfThree, hosts=3, vms=1)
def test_a_host_that_has_joined_after_a_recovery_keeps_the_absent_one_out(pool):
    """lab1 does not know the key of lab3, and lab2 is off when lab1 boots. Its network comes up late [RECOVER-5]."""
    guest, place = pool.lab_vms["vm-db"], pool.root / "disks/of-lab2"
    for host in "lab1", "lab2":
        pool.power_off(host)
    pool.fault("cut-storage", "lab2", "--error")
    pool.power_on("lab2")
    within(120, "lab2 is recovered", lambda: pool.recover("--off", "lab1", place=place, on="lab2"))
    within(90, "the VM runs", lambda: guest.emulators() or guest.ask("start", "--force"))
    pool.place = lambda _: place
    pool.join("lab3", pool.token()["token"], "--json")
    within(60, "it migrates", lambda: pool.holdfast("vm", "migrate", "vm-db", "--host", "lab3"))
    pool.power_off("lab2")
    run(*pool.on_network("lab3"), "nft", "add table ip mute; add chain ip mute out { type filter hook output priority 0; };"
        "add rule ip mute out ip daddr 10.77.0.1 drop")
    # Datagrams that wait for ARP have passed that rule already.
    run(*pool.on_network("lab3"), "ip", "neighbour", "flush", "all")
    pool.power_on("lab1")
    within(30, "its engine runs", lambda: pool.status("lab1")["generation"])
    run(*pool.on_network("lab3"), "nft", "delete table ip mute")
    guest.stays_single(90)
    assert "whose key it does not know" in pool.status("lab1")["statefile"]["error"]
    pool.power_on("lab2")
    within(120, "lab1 believes lab2, and joins", lambda: pool.is_well("lab1") and pool.status("lab1")["statefile"]["path"] == str(place))
