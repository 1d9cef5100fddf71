"""What the integration cases share: a lab pool, and ways to run commands and to wait (docs/internals/lab.md)."""

from lab.commands import TREE, Broken, Failed, expect, happens, run, wait_for, within
from lab.pool import Pool

__all__ = ["TREE", "Broken", "Failed", "Pool", "expect", "happens", "run", "wait_for", "within"]
