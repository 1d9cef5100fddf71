"""The records that the stand-in for XAPI serves."""

from shared import uuid_of

GIB = 1 << 30


def tables(pool):
    """Each host has 10 GiB for VMs of 6 GiB. vm-batch has a CD from a local SR. Names serve as references."""
    hosts, vms = pool["hosts"], pool["vms"]
    found = {
        "pool": {"pool": dict(ha_enabled=pool["ha"], ha_cluster_stack=pool["stack"], ha_host_failures_to_tolerate=1,
                              other_config=pool["other_config"])},
        "host": {host: dict(enabled=host not in pool.get("disabled", []), metrics=host, memory_overhead=GIB, control_domain="dom0")
                 for host in hosts},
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
