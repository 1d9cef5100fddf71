import Testing

@Suite("The fuzzers' corpus")
struct FuzzReplayTests {
    @Test(
        "each seed is accepted, and no short or damaged copy of it crashes a decoder",
        arguments: FuzzTarget.all
    )
    func replay(target: FuzzTarget) throws {
        let seeds = try target.seeds()
        #expect(!seeds.isEmpty && !target.run([]))
        for seed in seeds {
            #expect(target.run(seed), "\(String(decoding: seed.prefix(60), as: UTF8.self))")
            for index in stride(from: 0, to: seed.count, by: 1 + seed.count / 64) {
                var damaged = seed
                damaged[index] ^= 0xFF
                _ = (target.run(damaged), target.run(Array(seed[..<index])))
            }
        }
    }
}
