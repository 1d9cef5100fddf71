"""The processor time of a process, for the benchmarks."""


def processor_seconds(process):
    """`process` is a folder in /proc. Only the threads that still run count."""
    return sum(int(task.read_text().split()[0]) for task in process.glob("task/*/schedstat")) / 1e9
