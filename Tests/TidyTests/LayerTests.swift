import Testing

@Suite("The layers of docs/internals/architecture.md")
struct LayerTests {
    @Test("every target that the rules name exists, and the engine is part of the core")
    func rulesNameTargets() throws {
        let directories = try SourceTree.directories()
        for target in Layers.core.union(Layers.importers.values.joined()) {
            #expect(directories[target] != nil, "\(target) was not found below \(SourceTree.root)")
        }
        for (target, directory) in directories where directory == "Engine" {
            #expect(Layers.core.contains(target))
        }
    }

    @Test("the command line and the lab do not link the manager")
    func managerStaysInItsProgram() throws {
        for file in try SourceTree.files(in: "Sources")
        where file.imports.contains(where: { ["ManagerCore", "ManagerRuntime"].contains($0.module) }) {
            let isAllowed =
                ["Manager", "Proof"].contains(file.directory) || file.target == "holdfast-large-pool"
            #expect(isAllowed, "\(file.path)")
        }
    }

    @Test("a target imports only what its directory may reach")
    func importsGoDown() throws {
        let directories = try SourceTree.directories()
        for file in try SourceTree.files(in: "Sources") {
            for (line, module) in file.imports {
                let objection = Layers.objection(to: module, in: file.target, directories: directories)
                #expect(objection == nil, "\(file.path):\(line): import \(module): \(objection ?? "")")
            }
        }
    }

    @Test("the directories of the manager's core depend on each other in one direction")
    func managerRolesAreLayers() throws {
        let files = try SourceTree.files(in: "Sources").filter { $0.target == "ManagerCore" }
        let byRole = Dictionary(grouping: files) { String($0.path.split(separator: "/")[3]) }
        #expect(Set(byRole.keys) == Set(Layers.managerRoles))
        var higherTypes: Set<String> = []
        for role in Layers.managerRoles.reversed() {
            for file in byRole[role] ?? [] {
                for (line, type) in file.uses(of: higherTypes) {
                    Issue.record("\(file.path):\(line): \(type) is in a layer above \(role)")
                }
            }
            higherTypes.formUnion((byRole[role] ?? []).flatMap(\.typeNames))
        }
        #expect(higherTypes.isSuperset(of: ["PoolRecord", "RestartDecider", "ManagerLoop", "ReportBuilder"]))
    }

    @Test("no program links all of Foundation, which brings 34 MB of Unicode tables")
    func onlyEssentialsOfFoundation() throws {
        let large = ["Foundation", "FoundationInternationalization", "FoundationNetworking", "FoundationXML"]
        for file in try SourceTree.files(in: "Sources") {
            #expect(!file.imports.contains { large.contains($0.module) }, "\(file.path)")
        }
    }

    @Test("the deciders and loops do not wait, print, sleep or start tasks")
    func lowerLayersAreSynchronous() throws {
        let banned: Set = [
            "async", "await", "Task", "TaskGroup", "AsyncStream", "actor", "print", "sleep", "usleep",
        ]
        for file in try SourceTree.files(in: "Sources") where Layers.core.contains(file.target) {
            for (line, word) in file.uses(of: banned) {
                Issue.record("\(file.path):\(line): \(word) is not for the core")
            }
        }
    }

    @Test("the deciders read no clock and draw no random number")
    func decidersArePure() throws {
        let banned: Set = [
            "random", "randomElement", "shuffled", "SystemRandomNumberGenerator", "ContinuousClock",
            "SuspendingClock",
            "Date", "ProcessInfo", "clock_gettime",
        ]
        for file in try SourceTree.files(in: "Sources") where Layers.core.contains(file.target) {
            for (line, word) in file.uses(of: banned) {
                Issue.record("\(file.path):\(line): \(word): time and chance are arguments in the core")
            }
        }
    }

    @Test("unsafe code stands only where C is called, and in AlignedBuffer, WordAccess and Boxed")
    func unsafeIsFencedIn() throws {
        for file in try SourceTree.files(in: "Sources") where !Layers.allowsUnsafeCode(in: file) {
            for (line, word) in file.uses(of: ["unsafe", "unchecked"]) {
                Issue.record("\(file.path):\(line): \(word) belongs into a file that wraps C")
            }
        }
    }
}
