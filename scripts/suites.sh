# shellcheck shell=bash
# The environment of the unit tests and swarms. test.sh and test-more.sh source this file.

# The scripts choose by name, so no suite skips itself for being slow (Sources/Proof/SlowSuites).
export HOLDFAST_SLOW_SUITES=1

# The seeds that tests and mutants name were checked with this order of dictionaries.
export SWIFT_DETERMINISTIC_HASHING=1
