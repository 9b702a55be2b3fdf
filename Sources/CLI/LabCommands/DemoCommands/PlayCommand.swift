public import CommandKit
import DemoScripts
import Demos
import EventLoop
import LabKit
import Topology
import UserText
import YAML

/// Implements `atoll play`, which serves a simulated cluster to the browser until it is stopped.
public enum PlayCommand {
    public static let all: [CommandSpec] = CommandSpec.parse(
        """
        play: pause, rewind and change a simulated cluster in the browser
        [SOURCE]: a topology, a demo, or a file of either (default: three-regions)
        --port PORT: the page's port on 127.0.0.1 (default: any free one)
        $ atoll play # three regions of three nodes
        $ atoll play lost-update # change what happens in a demo
        $ atoll play my-play.yaml # continue a play that you have saved
        """
    )

    private enum Source: Sendable {
        case topology(TopologySource)
        case demo([UInt8])
    }

    public static var names: [String] { TopologyFiles.standard.names + BuiltInDemos.names }

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        let name = command.positional(at: 0) ?? "three-regions"
        let source = try self.findSource(name)
        guard let port = UInt16(command.optionValue("--port") ?? "0") else {
            throw UsageError("--port needs a number up to 65535", hint: "For example: --port 8099")
        }
        let stop = StopSignalBlocker()
        defer { stop.unblock() }
        let failure = try MainLoop.run { loop -> (any Error)? in
            do {
                let playground = try await Playground(self.makeFile(source, named: name, console))
                let server = try self.listen(playground, port: port, on: loop)
                console.print("play  http://127.0.0.1:\(server.port)\n")
                console.printToStandardError(
                    "Open it in a browser. Ctrl-C ends it; save on the page first.\n"
                )
                while !stop.isPending { await loop.sleep(milliseconds: 100) }
                server.close()
                return nil
            } catch {
                return error
            }
        }
        if let failure { throw failure }
        return ExitCode.success
    }

    private static func findSource(_ name: String) throws -> Source {
        if let text = BuiltInDemos.text(of: name) { return .demo(text) }
        guard let path = try? TopologyFiles.standard.resolvePath(of: name) else {
            let hint = SpellingSuggestion.didYouMeanSuffix(
                for: name,
                among: self.names,
                otherwise: ""
            )
            throw UsageError(
                "there is no topology, demo or file \(TextEscaper.escapeForTerminal(name))\(hint)",
                hint: "\"atoll demo\" lists the demos, and \"atoll example\" the topologies."
            )
        }
        do throws(TopologyError) {
            let text = try TopologyFiles.readFile(at: path)
            // Only a demo has steps. Its reader also explains a file that is not YAML.
            guard let root = try? YAMLParser.parseDocument(in: text), root["steps"] == nil else {
                return .demo(text)
            }
            return .topology(try TopologySource(yaml: text, path: path))
        } catch {
            throw UsageError(
                error.description,
                hint: "A demo file needs steps, and a topology regions."
            )
        }
    }

    @MainLoop private static func makeFile(_ source: Source, named name: String, _ console: Console)
        async throws -> PlayFile
    {
        switch source {
        case .demo(let text): return try await PlayFile(demo: text, path: name)
        case .topology(let topology):
            let file = try PlayFile(topology)
            let ignored = file.ignoredKeys.joined(separator: ", ")
            if !ignored.isEmpty {
                console.printToStandardError("A play leaves out these keys: \(ignored)\n")
            }
            return file
        }
    }

    @MainLoop private static func listen(_ playground: Playground, port: UInt16, on loop: EventLoop)
        throws(ClusterError) -> PlayServer
    {
        do { return try PlayServer(playground, port: port, on: loop) } catch {
            throw ClusterError(error.description, hint: "Choose another --port, or omit it.")
        }
    }
}
