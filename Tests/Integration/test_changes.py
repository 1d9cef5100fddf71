"""Makes pools from bare hosts, and changes them while VMs run (docs/how-to/pool.md)."""

import json
import shutil
import time

import pytest

from lab import expect, run, within
from lab.bare import BarePool

pytestmark = pytest.mark.pool(kind=BarePool)


def refused_join(pool, phrase, host, token, *words):
    result = run(*pool.join_command(host, token, *words), check=False)
    expect(result.returncode and phrase in result.stdout, f"the join is refused with '{phrase}': {result.stdout}")
    left = [name for name in ("holdfast.toml", "host.key", "state/pool") if (pool.root / host / name).exists()]
    expect(not left, f"a refused join writes nothing: {left}")


def firewall(pool, host, rule=None):
    rules = f"table inet test {{ chain in {{ type filter hook input priority 0; {rule} drop; }}; }}" if rule else "delete table inet test"
    run(*pool.on_network(host), "nft", "-f", "-", input=rules + "\n")


@pytest.mark.pool(hosts=5, vms=1)
def test_wrong_joins_are_refused_and_a_fourth_host_joins(pool):
    """Every wrong join is refused before anything is written; the fourth host joins and nothing restarts."""
    token = pool.form(3)
    refused_join(pool, "the token is wrong", "lab4", token[::-1])
    old, revoked = pool.token("--expires", "1s"), pool.token()
    pool.holdfast("pool", "tokens", "revoke", revoked["id"])
    time.sleep(2)
    refused_join(pool, "has expired", "lab4", old["token"])
    refused_join(pool, "was revoked", "lab4", revoked["token"])
    refused_join(pool, "is taken", "lab4", token, "--name", "lab2")
    refused_join(pool, "still runs", "lab4", token, "--name", "lab2", "--replace")
    refused_join(pool, "machine-id of lab2", "lab4", token, "--set", f"host.machine-id-file={pool.root}/lab2/hardware_id")
    refused_join(pool, "boot id of lab3", "lab4", token, "--set", f"host.boot-id-file={pool.root}/lab3/boot_id")
    refused_join(pool, "no watchdog", "lab4", token, "--set", "fencing.watchdog=/dev/none")
    firewall(pool, "lab4", "ip saddr 10.77.0.2 udp dport 694")
    refused_join(pool, "no answer comes from lab2", "lab4", token)
    firewall(pool, "lab4")
    once = pool.token()["token"]
    before, services, begun = pool.guests(), pool.services(), time.monotonic()
    run(*pool.command("lab4", "pool", "join", pool.place("lab4"), *pool.setup("lab4"), "--json"), input=once + "\n")
    pool.hosts.append("lab4")
    print(f"the fourth host was armed after {time.monotonic() - begun:.1f} s")
    refused_join(pool, "used up", "lab5", once)
    pool.wait_until_whole()
    pool.expect_untouched(before)
    expect(services <= pool.services(), "no daemon and no manager restarts")
    pool.holdfast("vm", "migrate", next(iter(before)), "--host", "lab4")
    pool.bury("lab4")
    within(60, "the VM of the new host runs elsewhere", lambda: len(pool.guests()) == len(before))


def test_a_running_pool_changes(pool):
    """Addresses, networks, policies, times and the key change, and hosts go, while the VMs keep running."""
    pool.form(3)
    before = pool.guests()
    pool.refuses("no such key", *pool.set_words("timing.profil=fast"))
    pool.refuses("not an address of this host", "pool", "network", "address", "lab2", "10.77.0.102", "--yes")
    pool.add_address("lab2", "10.77.0.102")
    firewall(pool, "lab2", "ip daddr 10.77.0.102 udp dport 694")
    pool.refuses("no answer comes", "pool", "network", "address", "lab2", "10.77.0.102", "--yes")
    firewall(pool, "lab2")
    services = pool.services()
    pool.holdfast("pool", "network", "address", "lab2", "10.77.0.102", "--yes")
    firewall(pool, "lab2", "ip daddr 10.77.0.2 udp dport 694")
    pool.holdfast("pool", "key", "rotate", "--yes", on="lab3")
    expect(services == pool.services(), "a new address and a new key restart nothing")
    pool.holdfast("pool", "network", "add", "second", *(f"lab{n}=10.77.1.{n}" for n in (1, 2, 3)), "--yes")
    pool.holdfast("pool", "network", "drop", "net1", "--yes", on="lab2")
    pool.set("timing.storage-stall-tolerance=7s", "timing.majority-lease=200s", "policy.removal-limit=9")
    pool.wait_until_whole()
    for host in pool.hosts:
        status = pool.ask("status", on=host)
        expect("7 s" in status["timing"]["choice"] and [one["name"] for one in status["networks"]] == ["second"], f"{host} follows")
        expect(status["timing"]["majorityLeaseMilliseconds"] == 200_000, f"{host} has the new majority lease")
    pool.expect_untouched(before)
    expect(not pool.resets(), "no host is reset")
    pool.holdfast("pool", "remove", "lab1", "--yes", on="lab2")
    pool.hosts.remove("lab1")
    pool.wait_until_whole()
    pool.expect_untouched(before, besides=["lab1"])


@pytest.mark.pool(hosts=4, vms=1)
def test_hosts_come_back(pool):
    """A host that missed rotations or lost its state comes back, a removed one does not, and all survive a blackout."""
    pool.form(4)
    stolen = (pool.root / "lab4/state/pool/configuration.json").read_text()
    pool.bury("lab3")
    pool.bury("lab4")
    pool.holdfast("pool", "remove", "lab4", "--yes")
    pool.hosts.remove("lab4")
    for _ in range(2):
        pool.holdfast("pool", "key", "rotate", "--yes")
    (pool.root / "old.key").touch(mode=0o600)
    (pool.root / "old.key").write_text(json.loads(stolen)["keys"]["current"])
    dump = run(*pool.command("lab1", "statefile", "dump", "--config", pool.root / "lab1/holdfast.toml", "--key-file", pool.root / "old.key"))
    expect("code" in dump.stdout, f"the old key no longer fits the members' records: {dump.stdout}")
    pool.fault("heal")
    pool.away.clear()
    pool.wait_until_whole()
    within(30, "lab4 says that it was removed", lambda: "was removed from the pool" in pool.log("lab4"))
    pool.fault("power-off", "all")
    (pool.root / "lab2/state/pool/configuration.json").unlink()
    pool.fault("heal")
    pool.wait_until_whole()
    expect(not (pool.root / "lab4/state/pool/configuration.json").exists(), "the removed host has forgotten the keys")
    pool.join("lab4", pool.token()["token"], "--force")
    pool.wait_until_whole()


@pytest.mark.soak("ChangeTests.disabled, and test_every_command_in_every_state")
def test_a_pool_changes_before_it_is_armed(pool):
    """A pool gets and loses hosts before it was ever armed, and goes live."""
    token = pool.create("--disarmed")
    for host in ("lab2", "lab3"):
        pool.join(host, token)
    expect("findings" in pool.ask("pool", "check", check=False), "the audit needs no pool record")
    # The change waits for a host that dies in it, until that host is removed.
    pool.begin(pool.command("lab1", *pool.set_words("timing.profile=conservative")))
    within(30, "the change has begun", lambda: pool.shown().get("changing"))
    pool.power_off("lab3")
    within(120, "lab3 is removed", lambda: pool.holdfast("pool", "remove", "lab3", "--yes"))
    pool.hosts.remove("lab3")
    pool.set("timing.profile=default")
    for _ in range(2):
        within(30, "the pool goes live", lambda: pool.holdfast("pool", "ha-enable"))
        pool.holdfast("pool", "ha-disable", "--yes")
    within(30, "all hosts have left", lambda: all(pool.status(host)["phase"] == "left" for host in pool.hosts))
    pool.refuses("has left", "pool", "key", "rotate", "--yes")
    for host in pool.hosts:
        pool.fault("kill-daemon", host)
    within(60, "the key is rotated", lambda: pool.holdfast("pool", "key", "rotate", "--yes"))
    within(30, "the pool is enabled", lambda: pool.holdfast("pool", "ha-enable"))
    pool.start_vms()
    expect(not pool.resets(), "no host is reset")


@pytest.mark.pool(hosts=4, vms=1)
def test_a_new_machine_inherits_nothing(pool):
    """A new machine inherits no fence agent and no host key, too large settings are refused, and the statefile moves."""
    token = pool.form(3)
    before, file = pool.guests(), pool.root / "pool.toml"
    plain, agent = pool.ask("pool", "get")["toml"], '[[fencing.agent]]\nhost = "lab4"\nprogram = "fence_ipmilan"\n'
    file.write_text(plain + agent * 1000)
    pool.refuses("shorten them", "pool", "set", "--file", file, "--yes")
    file.write_text(plain + agent)
    pool.holdfast("pool", "set", "--file", file, "--yes")
    shutil.copy(pool.root / "lab2/host.key", pool.root / "lab4")
    expect("host key of lab2" in run(*pool.join_command("lab4", token), check=False).stdout, "a copied key is refused")
    (pool.root / "lab4/host.key").unlink()
    expect("fence agent names lab4" in run(*pool.join_command("lab4", token), check=False).stdout, "the agent stops the join")
    pool.set("fencing.agent=")
    pool.join("lab4", token)
    pool.wait_until_whole()
    run(*pool.command("lab1", "statefile", "move", pool.second, "--yes", "--config", pool.configuration("lab1")))
    pool.wait_until_whole()
    pool.holdfast("pool", "key", "rotate", "--yes")
    pool.wait_until_whole()
    pool.expect_untouched(before)


@pytest.mark.soak("ChangeTests.takenBack")
def test_new_times_are_taken_back(pool):
    """New times are taken back by themselves when one daemon cannot restart."""
    pool.form(3)
    before, file = pool.guests(), pool.root / "lab3/holdfast.toml"
    text = file.read_text()
    file.write_text(text + "typo\n")
    pool.refuses("taken back", *pool.set_words("timing.storage-stall-tolerance=7s"))
    file.write_text(text)
    pool.wait_until_whole()
    expect("default" in str(pool.shown()["settings"]["timing.profile"]), "the former times are in force")
    pool.expect_untouched(before)


@pytest.mark.soak
def test_twenty_rotations_of_the_key(pool):
    """The key is rotated 20 times in a row while VMs write, start and stop, and nobody is fenced."""
    pool.form(3)
    busy, *_ = before = pool.guests()
    services, begun = pool.services(), time.monotonic()
    for number in range(20):
        pool.holdfast("vm", "start" if number % 2 else "stop", busy, "--wait", "0")
        pool.holdfast("pool", "key", "rotate", "--yes", on=pool.hosts[number % 3])
    print(f"{(time.monotonic() - begun) / 20:.1f} s a rotation")
    pool.wait_until_whole()
    del before[busy]
    pool.expect_untouched(before)
    expect(not pool.resets() and services == pool.services(), "no host is reset, and nothing restarts")
