"""What the stand-in for XAPI writes: xhad.conf, and the records of its API."""

from shared import address_of, uuid_of

GIB = 1 << 30


def elements(**values):
    return "".join(f"<{name}>{value}</{name}>\n" for name, value in values.items())


def xhad_conf(generation, hosts, own, timeout, changes):
    parameters = dict(
        HeartbeatInterval=min((timeout + 10) // 10, 3), HeartbeatTimeout=timeout, StateFileInterval=max(2, timeout // 20),
        StateFileTimeout=timeout, HeartbeatWatchdogTimeout=timeout, StateFileWatchdogTimeout=timeout + 15,
        BootJoinTimeout=timeout + 60, EnableJoinTimeout=timeout + 60, XapiHealthCheckInterval=60, XapiHealthCheckTimeout=120,
        XapiRestartAttempts=1, XapiRestartTimeout=300, XapiLicenseCheckTimeout=30) | changes
    table = "".join(elements(host=elements(HostID=uuid_of(host), IPaddress=address_of(host))) for host in hosts)
    common = elements(GenerationUUID=generation, UDPport=694) + table + elements(parameters=elements(**parameters))
    local = elements(localhost=elements(HostID=uuid_of(own), HeartbeatInterface="mgmt", HeartbeatPhysicalInterface="mgmt",
                                        StateFile="/etc/xensource/static-vdis/0/disk"))
    body = elements(**{"common-config": common, "local-config": local})
    return f'<?xml version="1.0" encoding="utf-8"?>\n<xhad-config version="1.0">\n{body}</xhad-config>\n'


def tables(pool):
    """Each host has 10 GiB for VMs of 6 GiB. vm-batch has a CD from a local SR. Names serve as references."""
    hosts, vms = pool["hosts"], pool["vms"]
    found = {
        "pool": {"pool": dict(ha_enabled=pool["ha"], ha_cluster_stack=pool["stack"], ha_host_failures_to_tolerate=1,
                              other_config=pool["other_config"])},
        "host": {host: dict(enabled=True, metrics=host, memory_overhead=GIB, control_domain="dom0") for host in hosts},
        "host_metrics": {host: dict(live=host in pool["live"], memory_total=str(12 * GIB)) for host in hosts},
        "VM": {name: dict(resident_on=vm["host"] or "OpaqueRef:NULL", power_state="Running" if vm["host"] else "Halted",
                          ha_restart_priority="restart", ha_always_run=vm["protected"], memory_static_max=6 * GIB,
                          VBDs=["disk", "cd"] if name == "vm-batch" else ["disk"], VIFs=["vif"], HVM_shadow_multiplier=1.5)
               for name, vm in vms.items()} | {"dom0": dict(is_control_domain=True, memory_static_max=GIB)},
        "VBD": {"disk": dict(VDI="root", type="Disk"), "cd": dict(VDI="setup.iso", type="CD")},
        "VDI": {"root": dict(SR="array"), "setup.iso": dict(SR="Local ISOs")},
        "SR": {"array": dict(shared=True, PBDs=hosts), "Local ISOs": dict(shared=False)},
        "PBD": {host: dict(host=host, currently_attached=True) for host in hosts},
        "VIF": {"vif": dict(network="lan")},
        "network": {"lan": dict(PIFs=hosts)},
        "PIF": {host: dict(host=host, bond_slave_of="OpaqueRef:NULL") for host in hosts},
    }
    return {kind: {name: dict(record, uuid=uuid_of(name), name_label=name) for name, record in table.items()}
            for kind, table in found.items()}
