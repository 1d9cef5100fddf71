import PoolModel
import Statefile
import Testing

@Suite struct StallCoverTests {
    private func cover(
        _ storage: ClusterStorage,
        _ timing: TimingChoice = .standard,
        lease: Double = 120,
        hosts: Int
    ) -> StallCover {
        StallCover(storage, timing: timing, majorityLease: .seconds(lease), hostCount: hosts)
    }

    @Test(arguments: ClusterStorage.allCases)
    func theDefaultsCoverThreeHostsButNotTwo(_ storage: ClusterStorage) {
        #expect(cover(storage, hosts: 3).isEnough)
        #expect(!cover(storage, hosts: 2).isEnough)
        #expect(!cover(storage, lease: 0, hosts: 3).isEnough)
    }

    @Test(arguments: ClusterStorage.allCases)
    func theAdvisedValuesSuffice(_ storage: ClusterStorage) {
        #expect(cover(storage, .storageStallTolerance(storage.stall), hosts: 2).isEnough)
        #expect(!cover(storage, .storageStallTolerance(storage.stall - .seconds(1)), hosts: 2).isEnough)
        #expect(cover(storage, .fast, lease: storage.stall.inSeconds, hosts: 3).isEnough)
    }

    @Test func theMessageNamesTheValuesAndTheSettingThatHelps() {
        let two = "\(cover(.ocfs2, hosts: 2))"
        #expect(two.contains("OCFS2, which a host's death can stall for 69 s") && two.contains("only 6 s"))
        #expect(two.contains("timing.storage-stall-tolerance to 69 s") && !two.contains("majority-lease"))
        let short = "\(cover(.glusterFS, lease: 30, hosts: 5))"
        #expect(short.contains("only 36 s") && short.contains("timing.majority-lease to 84 s"))
        #expect("\(cover(.drbd, .xapi(.seconds(60)), hosts: 2))".contains("enable HA with a longer timeout"))
        #expect("\(cover(.rbd, hosts: 3))".hasSuffix("survives 126 s while it has 3 or more members"))
    }
}
