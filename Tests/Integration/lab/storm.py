"""Random faults, each of which is repaired and judged before the next."""

import random


def storm(pool, config, count, faults, check):
    """Plays `count` faults, unless `--faults` says otherwise. `--seed` repeats the draws, but not the timing.

    `faults` maps names to functions of a host and a random generator. Each plays its fault until the repair is due, and
    returns the hosts that may be reset. `check` runs before the first fault and after each repair, and waits for the pool.
    """
    chance, names = random.Random(config.getoption("seed")), []
    check()
    for _ in range(config.getoption("faults") or count):
        # Each kind has its turn before one is repeated.
        names = names or chance.sample(sorted(faults), len(faults))
        name, host = names.pop(), chance.choice(sorted(pool.hosts))
        print(f"seed {config.getoption('seed')}: {name} {host}", flush=True)
        pool.resettable.update(faults[name](host, random.Random(chance.random())))
        pool.fault("heal")
        check()
        pool.check()
        pool.forbid_resets()
