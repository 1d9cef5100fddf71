"""The records that the stand-in for XAPI serves."""

from shared import uuid_of


def tables(pool):
    """Names serve as references."""
    hosts = pool["hosts"]
    found = {
        "pool": {"pool": dict(ha_enabled=pool["ha"], ha_cluster_stack=pool["stack"], ha_host_failures_to_tolerate=1,
                              other_config=pool["other_config"])},
        "host": {host: dict(enabled=host not in pool.get("disabled", [])) for host in hosts},
    }
    return {kind: {name: dict(record, uuid=uuid_of(name), name_label=name) for name, record in table.items()}
            for kind, table in found.items()}
