public import CommandKit
import EventLoop
import Glibc
import Topology

/// `atoll demo`: shows colleagues what happens between regions, on a cluster of its own.
public enum DemoCommand {
    public static let all = CommandSpec.all(
        in: """
            demo: run a guided demo of multi-region behavior on a temporary cluster
            [DEMO]: the name of a demo (default: list them)
            --auto: advance at reading speed, without waiting for a key
            (--pace PERCENT): length of pauses, as a percentage of the default
            $ atoll demo # list the demos
            $ atoll demo lost-update # watch a conflict discard acknowledged writes
            """
    )

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        guard let name = command.positional(0) else {
            console.print(self.list(console.style))
            return ExitCode.done
        }
        let found = Playbill.demonstrations.first { $0.playbill.name == name }
        guard let demonstration = found else {
            let names = Playbill.all.map(\.name)
            let all = "; available: " + names.joined(separator: ", ")
            throw UsageError(
                "there is no demonstration \(name)"
                    + Suggestion.clause(for: name, among: names, otherwise: all),
                hint: "\"atoll demo\" describes each one."
            )
        }
        raiseFileDescriptorLimit()
        let isLive = try self.canRedraw(console.style)
        let performance = Performance(
            demonstration: demonstration,
            style: console.style,
            isLive: isLive,
            // Without a terminal nobody would know that a key is waited for.
            isAutomatic: command.has("--auto") || !isLive,
            pace: command.value("--pace").flatMap { Int($0) } ?? 100
        )
        let failure = try MainLoop.run { loop in await performance.run(on: loop) }
        if let failure { throw failure }
        return ExitCode.done
    }

    /// Whether lines that were printed can be changed.
    private static func canRedraw(_ style: TextStyle) throws(ClusterError) -> Bool {
        guard let width = style.width, getenv("TERM").map({ String(cString: $0) }) != "dumb" else {
            return false
        }
        guard width >= Screen.width else {
            throw ClusterError(
                "two regions side by side need \(Screen.width) columns; this terminal has \(width)",
                hint: "Make the window wider, or the font smaller."
            )
        }
        return true
    }

    private static func list(_ style: TextStyle) -> String {
        var table = ReportTable(indent: 2)
        for playbill in Playbill.all {
            table.row([.plain(playbill.name), .plain(playbill.summary)])
        }
        return "Demos of multi-region behavior. Each runs on its own temporary cluster:\n\n"
            + table.rendered(style)
            + "\nStart with: atoll demo \(Playbill.all[0].name)\n"
            + style.dim(
                "Each takes less than a minute. Press a key for each scene, or use --auto.\n"
            )
    }
}
