import Foundation
import PackagePlugin

/// Compiles the gate's BPF program, and makes a Swift array of the result.
@main
struct CompileGate: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let source = target.directoryURL.appending(path: "gate.bpf.c")
        let header = target.directoryURL.appending(path: "../CBPF/include/gate_state.h")
        let output = context.pluginWorkDirectoryURL.appending(path: "GateObject.swift")
        // BTF needs -g, but the object holds no path of this build.
        let script = """
            "$0" -target bpf -O2 -g -Wall -Werror -idirafter "/usr/include/$(uname -m)-linux-gnu" \
                -ffile-prefix-map="$(dirname "$1")"=. -fdebug-compilation-dir=. -c "$1" -o "$2.o" &&
            { echo 'let gateObject: [UInt8] = ['; od -An -v -tu1 "$2.o" | sed 's/[0-9]\\+/&,/g'; echo ']'; } >"$2"
            """
        return [
            .buildCommand(
                displayName: "Compiling the gate for BPF",
                executable: URL(filePath: "/bin/sh"),
                arguments: [
                    "-c", script, try context.tool(named: "clang").url.path, source.path, output.path,
                ],
                inputFiles: [source, header],
                outputFiles: [output]
            )
        ]
    }
}
