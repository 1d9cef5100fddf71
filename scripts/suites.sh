# The test suites that `make test` leaves to `make test-all`, as regular expressions. Both scripts source this file.

# These talk to real servers and have deadlines, so they run without the others.
server_suites='StatefileISCSITests|StatefileNFSTests'
libvirt_suites='HypervisorLibvirtTests'
# These simulate or search for minutes.
long_suites='XAPIPoolTests|ExplorerTests|SimulatorProofTests|SwarmScenarioTests|FailureTimelineTests'
long_suites+='|ToleranceBruteForceTests|SimulatorScenariosTests.(Change|Player|Printer)Tests'
long_suites+='|\.(Claim|Shrink|Swarm|Matrix|SwarmSharedState|FlightRecorder|Checker)Tests'

# The scripts choose by name, so no suite skips itself for being slow (Sources/Proof/SlowSuites).
export HOLDFAST_SLOW_SUITES=1

# The seeds that tests and mutants name were checked with this order of dictionaries.
export SWIFT_DETERMINISTIC_HASHING=1
