/// The kinds of events, each with a word and a MESSAGE_ID that never change.
///
/// Look one up in the journal with `journalctl MESSAGE_ID=...`. The ids are random 128-bit numbers, as
/// `journalctl --new-id128` makes them; the id of a retired kind is never reused.
package enum EventKind: String, Sendable, CaseIterable {
    /// The daemon has taken a new incarnation number, or has resumed the previous one.
    case started
    /// This host's phase changed.
    case phaseChanged = "phase-changed"
    /// A view was adopted.
    case viewAdopted = "view-adopted"
    /// This host proposes a view.
    case proposing
    /// A ballot was given up.
    case ballotLost = "ballot-lost"
    /// A host is certified dead.
    case certified
    /// A peer's heartbeats stopped.
    case peerUnheard = "peer-unheard"
    /// A peer is heard again.
    case peerHeard = "peer-heard"
    /// A peer's slot stopped changing.
    case peerSlotStale = "peer-slot-stale"
    /// A peer's slot changes again.
    case peerSlotFresh = "peer-slot-fresh"
    /// No good round for the storage timeout Ts.
    case storageLost = "storage-lost"
    /// Rounds succeed again.
    case storageBack = "storage-back"
    /// The lease depends on the peers' vouches.
    case livingOnVouches = "living-on-vouches"
    /// The lease holds because the whole pool has lost its storage.
    case livingOnAllLost = "living-on-all-lost"
    case livingOnMajority = "living-on-majority"
    /// A hold began or ended.
    case holdChanged = "hold-changed"
    /// The published netOK changed.
    case netOKChanged = "net-ok-changed"
    /// This host acts as master, or no longer.
    case mastershipChanged = "mastership-changed"
    /// This host waits to join.
    case waitingToJoin = "waiting-to-join"
    /// This host fences itself.
    case selfFence = "self-fence"
    /// The statefile returns something other than what this host wrote.
    case readBackMismatch = "read-back-mismatch"
    /// Another machine, or an earlier run of the daemon, is active under this host's name.
    case otherIncarnation = "other-incarnation"
    /// The watchdog's timeout makes D, the wait before a silent host counts as dead, too long.
    case watchdogRefused = "watchdog-refused"
    case daemonStarted = "daemon-started"
    /// The daemon was asked to stop.
    case daemonStopping = "daemon-stopping"
    /// The previous daemon exited unexpectedly.
    case daemonCrashed = "daemon-crashed"
    /// The host's incarnation before this boot did not end cleanly.
    case formerIncarnation = "former-incarnation"
    /// A message about the configuration or the statefile's header.
    case configuration
    /// Something weakens protection on this host.
    case weakenedSafety = "weakened-safety"
    /// The watchdog was armed.
    case watchdogArmed = "watchdog-armed"
    /// The watchdog was disarmed.
    case watchdogDisarmed = "watchdog-disarmed"
    /// The watchdog could not be opened or used.
    case watchdogFailed = "watchdog-failed"
    /// Every guest was stopped, or that could not be proved.
    case guestsStopped = "guests-stopped"
    /// An operator asked for something.
    case operatorRequest = "operator-request"
    /// This host has given its membership up without a reset, because it has no VM of the pool.
    case withdrawn
    /// This host has no lease, and waits behind its closed gate.
    case isolated
    /// The host has a lease again.
    case isolationEnded = "isolation-ended"
    /// This host uses its gate, or says why not.
    case gate
    /// This host stays out by itself.
    case quarantined = "quarantined"
    /// The statefile cannot be opened or used.
    case statefileError = "statefile-trouble"
    /// The pool moves to another statefile, or has moved.
    case statefileMove = "statefile-move"
    /// XAPI failed, was restarted or answers again.
    case toolstack
    /// Datagrams or records were refused.
    case rejections
    /// A message from the manager.
    case manager
    /// A flight recording was saved, or could not be.
    case flightRecording = "flight-recording"
    /// The master reports a lost host and what becomes of its VMs.
    case hostLost = "host-lost"
    /// Fence agents switched a host off or on.
    case powerSwitched = "power-switched"
    /// A fence agent failed a check, or did not switch its host.
    case fenceAgentFailed = "fence-agent-failed"
    /// A failed fence agent works again.
    case fenceAgentBack = "fence-agent-back"
    /// A fence agent said *off* about a host that ran.
    case fenceAgentLied = "fence-agent-lied"
    /// An NFS server dropped a dead host's locks.
    case locksReleased = "locks-released"
    /// A dead host's NFS locks could not be freed.
    case locksKept = "locks-kept"
    /// A protected VM does not run and could not be started.
    case vmDown = "vm-down"
    /// A protected VM is no longer down.
    case vmBack = "vm-back"
    /// A VM runs on two hosts.
    case vmTwice = "vm-twice"
    /// A protected VM would not be restarted if its host failed.
    case vmAtRisk = "vm-at-risk"
    /// No other host has passed all checks for a protected VM, but one has failed none.
    case vmUnverified = "vm-unverified"
    /// The network of a protected VM has lost its cable on the VM's host.
    case vmCutOff = "vm-cut-off"
    /// The running VMs do not follow a placement rule.
    case ruleBroken = "rule-broken"
    /// Checkpoints of a VM were dropped, so its next backup must be a full one.
    case checkpointsLost = "checkpoints-lost"
    /// A VM runs with an empty drive, because its host cannot read the medium.
    case mediumMissing = "medium-missing"
    /// A member's manager shows no sign of life.
    case managerSilent = "manager-silent"
    /// A silent manager works again.
    case managerBack = "manager-back"
    /// The pool cannot tolerate the configured failures.
    case overcommitted = "over-committed"
    /// The pool can tolerate the configured failures again.
    case planHolds = "plan-holds"
    /// A host of the pool fenced itself.
    case hostFenced = "host-fenced"
    /// A member lost its path to the statefile and keeps running.
    case hostStorageLost = "host-storage-lost"
    /// A member reaches the statefile again.
    case hostStorageBack = "host-storage-back"
    /// Every host lost the statefile: the pool makes no decisions, and no host is fenced.
    case statefileLost = "statefile-lost"
    case statefileBack = "statefile-back"
    /// The pool can tolerate fewer host failures than before.
    case planDropped = "plan-dropped"
    /// Another host is master.
    case masterChanged = "master-changed"
    /// The pool would not restart the VMs of a host that fails.
    case cannotFailOver = "cannot-fail-over"
    /// The pool would again restart the VMs of a host that fails.
    case canFailOver = "can-fail-over"
    /// Fence agents were seen to switch their host off, or did not pass that test.
    case fenceAgentVerified = "fence-agent-verified"
    /// A critical condition has lasted that has no event of its own; the field CODE names it.
    case condition
    /// A condition that the event `condition` announced is over.
    case conditionEnded = "condition-ended"

    /// The journal's MESSAGE_ID: 32 hex digits.
    package var messageID: String {
        switch self {
        case .started: "fc453add3cb8429d9ec544e8655c0101"
        case .phaseChanged: "006a81202c4240b4bbbbc1ed02c6a9f4"
        case .viewAdopted: "aee15688a3dc4ea19e78482ee83f26e3"
        case .proposing: "a308f35a1bdf4955adf329f3b5e47d96"
        case .ballotLost: "86207bf4a2834877ae64d67d84dab022"
        case .certified: "297983cfa0b842ca9b71ef42a852c6be"
        case .peerUnheard: "c60a6e1e461444819d24954f7cb85744"
        case .peerHeard: "d0b971280b3a4e7dbf67fb20c8a3ac73"
        case .peerSlotStale: "2bfcc59eb9ef4ec499f3ebf1e3545223"
        case .peerSlotFresh: "295025d58d194046a550a3bddb9e6b4f"
        case .storageLost: "e87b6258eb3247d0b3c2ae86419bd33c"
        case .storageBack: "f72ab67b8ad44f6fbd991774b64a99c5"
        case .livingOnVouches: "f925e70a09a34177845874c579287b4a"
        case .livingOnAllLost: "796dac01edd5476ab9552eb943b88b1f"
        case .livingOnMajority: "4e3ae28c47dc4040b34a7890183504bc"
        case .holdChanged: "23ec6814890d4b5ba824b5ff910cbac7"
        case .netOKChanged: "89dd7a7da2f7484c8a7b2a2f210d9482"
        case .mastershipChanged: "90a9a8f501d04e36bd42b858491db65c"
        case .waitingToJoin: "49434ace7bf64ac7a2255fefe2337709"
        case .selfFence: "4eda96887aa24bf08b433b2ba856417e"
        case .readBackMismatch: "30ff45da4ba14450a09b4d30f0e95956"
        case .otherIncarnation: "6cf0a8d94be5421db2a8f6d1c95e7b03"
        case .watchdogRefused: "65aaf75aa7be449ab885b1e89bcf88f1"
        case .daemonStarted: "a0ea4f7f62ce4e0eb53d5cd01a233207"
        case .daemonStopping: "c4760530071543ccb3522ecdf6961c4e"
        case .daemonCrashed: "a61b30b5bbab774b00aecf1f38fc7881"
        case .formerIncarnation: "26da211c585f4210b6e7186774ea280b"
        case .configuration: "88865a1b75d14db1b98444209b998fe8"
        case .weakenedSafety: "213f1d89eb2a423fa65817ad2407bc23"
        case .watchdogArmed: "e46060af10eb47ccac991de932123d81"
        case .watchdogDisarmed: "45a4902219494906aeb84ec5c6fa466a"
        case .watchdogFailed: "d4cf03c539434b3089f174ea7ff5e10f"
        case .guestsStopped: "4f2bccb95b9c46069ed90e6f3a88bf7b"
        case .operatorRequest: "9344d90586604b2fb97de1a58f280e0d"
        case .withdrawn: "7b0c5e2a91f34d6c8a57e3d1b4f0296e"
        case .isolated: "e9c6a3d6a87d4df0a9068b2e635267ed"
        case .isolationEnded: "6585492b28fe465bb8585ee4c05c5ae4"
        case .gate: "9215821bc96c4d399d0dba4921124c6c"
        case .quarantined: "d41feb76281a4ad29e8d70cebd5c94f6"
        case .statefileError: "8989d2e27fd64f999ee512f09416d6a2"
        case .statefileMove: "b0e4d1f7c6a94b2f9d3c5a7e18f2604d"
        case .toolstack: "3f9a6c1d52e847b0a4d7e2c98b15f063"
        case .rejections: "92f62c6b2c9d470ea097255c27a0b063"
        case .manager: "40c58f2f102042ec99197ccdb4a488fe"
        case .flightRecording: "ed5bb3f6809c4232a351c9a18a74d60a"
        case .locksReleased: "d27f5698d0bf45658a114540f6001c3e"
        case .locksKept: "a5798295cb4f476fb657d92e891989dc"
        case .powerSwitched: "2f798f1874434e0fa2cdabe0e64cda54"
        case .fenceAgentFailed: "1c9f16f7679c487db2716693d6f2ec77"
        case .fenceAgentBack: "1d603e96d0cd4228b72215b66da06e1f"
        case .fenceAgentLied: "774beea9b67a4dddbea0e9b57d36c69a"
        case .hostLost: "5d0c7a1e3f7b4c2b9a54e1f0b6c83d21"
        case .vmDown: "8e2f64b0c9d14f6fa3d7152a7be90c44"
        case .vmBack: "b71d9c3a52e84e0d8c06fa4e913d27f5"
        case .vmTwice: "10ebfda990a748608da2d3fb7d268632"
        case .managerBack: "0dc44240b48b46b6b96d31d4de75cd78"
        case .managerSilent: "e2ec7a9e1bc342a69f3f1976860c4f8e"
        case .vmAtRisk: "0f5dc263f4d54d7195b13eb4575a375f"
        case .vmUnverified: "b7a41c59e0d34f0c8e6a2d1f53c98b74"
        case .vmCutOff: "86ebe02b57364d3fbb2512e8c7e99dad"
        case .ruleBroken: "c396249723c246b59224141dc45e1692"
        case .checkpointsLost: "6b1e4c07a9d3482f95c0d27e8a41f3b6"
        case .mediumMissing: "9d47b1e6c2a84f0395e7a16c08bd53f2"
        case .overcommitted: "2c95e8d7f1064ab1b3a8c47d60fe59b2"
        case .planHolds: "f4a6130bd78e4d9c9e21b05c8fd3a76e"
        case .hostFenced: "46e8746b2ac5459394134706fce98246"
        case .hostStorageLost: "bc289d0f21234179af2733f312eb3f96"
        case .hostStorageBack: "0d396fb0b21543a1a339b94786887b47"
        case .statefileLost: "dab9da1092804c9c9b6d4e21a51dcb74"
        case .statefileBack: "a39e3f0c50be4cc98ef1fd6c4073c2cb"
        case .planDropped: "7f45e1dd1edd41a5b8bf0bf0691c753e"
        case .masterChanged: "364c12a7d08c4cad842f18b3932d296f"
        case .cannotFailOver: "6b0f3d92a7c14e58b1e4c07d95a2f836"
        case .canFailOver: "c3a97e1045bd4f62a8d05e7b19f6c24d"
        case .fenceAgentVerified: "91d84f2be6a0473c85f9b3a1d07e6c52"
        case .condition: "5a0e7c94d3b14f6c8e21b9f04d6a37c8"
        case .conditionEnded: "e3b8164fa07c4d25962f5c1d8b40a7e9"
        }
    }
}
