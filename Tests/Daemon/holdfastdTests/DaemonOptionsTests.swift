import Testing

@testable import holdfastd

@Suite struct DaemonOptionsTests {
    @Test(arguments: [["--config", "/a", "--check-config"], ["--check-config", "--config=/a"]])
    func optionsComeInAnyOrderAndSpelling(words: [String]) throws {
        let options = try DaemonOptions(words)
        #expect(options.config == "/a" && options.action == .checkConfig)
    }

    @Test(arguments: [["--check"], ["/a"], ["--config"], ["--config", "--check-config"], ["--xapi", "x"]])
    func aWrongArgumentStartsNothing(words: [String]) throws {
        let failure = try #require(throws: StartFailure.self) { try DaemonOptions(words) }
        #expect(failure.status == .usage && failure.description.contains(words[0]))
    }
}
