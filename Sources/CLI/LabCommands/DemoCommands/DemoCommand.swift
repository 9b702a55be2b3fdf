public import CommandKit
import DemoScripts
import Demos
import OperatingSystem
import Topology
import UserText

/// Implements `atoll demo`, which lists the demos or plays some.
public enum DemoCommand {
    public static let all = CommandSpec.parse(
        """
        demo: play a short demo of multi-region behavior on a temporary cluster
        [DEMO…]: the names of demos, or demo files (default: list them)
        --auto: advance at reading speed, without waiting for a key
        --copy FILE: copy a built-in demo, to start your own
        --output FILE: write one HTML handout, for a projector or for students
        --all-orders: list the outcomes of every order of the statements and deliveries
        --outcome N: play an order with one of those outcomes
        --consistency MODE: search as one-region, eventual (MREC) or strong (MRSC)
        --json: print JSON
        (--prune): prune the search even if all orders fit into its limit
        (--pace PERCENT): length of pauses, as a percentage of the default
        $ atoll demo # list the demos
        $ atoll demo lost-update # watch a conflict discard acknowledged writes
        $ atoll demo write-skew --all-orders # which outcomes are anomalies?
        $ atoll demo stale-read leader-dies --output lecture.html # a handout of both
        """
    )

    public static func run(_ command: ParsedCommand, _ console: Console) throws -> Int32 {
        guard !command.positionals.isEmpty else {
            if let option = (DemoFileCommand.options + ["--output"]).first(where: command.hasOption)
            {
                throw UsageError("\(option) needs a demo", hint: "\"atoll demo\" lists them.")
            }
            console.print(self.list(console.style))
            return ExitCode.success
        }
        let output = command.optionValue("--output")
        if let output,
            !output.hasSuffix(".html")
                || !Files.isDirectory(Files.parentDirectory(of: Files.absolutePath(output)))
        {
            throw UsageError(
                "--output needs an .html file in an existing folder",
                hint: "For example: --output lesson.html"
            )
        }
        if command.positionals.count > 1,
            let option = ["--copy", "--outcome", "--json"].first(where: command.hasOption)
        {
            throw UsageError("\(option) takes one demo", hint: "Name only one.")
        }
        // An error in the last file must not wait until the others have played.
        let demos = try command.positionals.map {
            try DemoFileCommand(
                name: $0,
                text: self.readFile($0),
                command: command,
                console: console
            )
        }
        if let path = command.optionValue("--copy") {
            try demos[0].copy(to: path)
            return ExitCode.success
        }
        var handout = Handout()
        let areComplete = try demos.map { try $0.run(adding: &handout) }
        if let output {
            try handout.write(to: output)
            console.printToStandardError("Wrote \(output). Open it in a browser.\n")
        }
        guard areComplete.contains(false) else { return ExitCode.success }
        throw ClusterError(
            "the search stopped at its limit, so it cannot rule out other anomalies",
            hint: "Use fewer writes, clients or regions."
        )
    }

    public static var names: [String] { BuiltInDemos.names }

    static func readFile(_ name: String) throws(UsageError) -> [UInt8] {
        if let text = BuiltInDemos.text(of: name) { return text }
        guard Files.exists(name) || name.contains(where: "./".contains) else {
            let all = "; available: " + self.names.joined(separator: ", ")
            throw UsageError(
                "there is no demo \(name)"
                    + SpellingSuggestion.didYouMeanSuffix(
                        for: name,
                        among: self.names,
                        otherwise: all
                    ),
                hint: "\"atoll demo\" describes each one."
            )
        }
        do throws(InputError) {
            return try TextFile(name, limit: FileSizeLimit("a demo file", mebibytes: 1)).bytes
        } catch { throw UsageError(error.description, hint: error.hint) }
    }

    static func makeRun(_ command: ParsedCommand, _ console: Console) throws -> DemoRun {
        let pace = try self.parsePace(command)
        let hasAudience = !["--output", "--json"].contains(where: command.hasOption)
        let isLive = try hasAudience && self.canRedraw(console.style)
        let isWatched =
            console.style.width != nil || command.hasOption("--auto")
            || command.optionValue("--pace") != nil
        return DemoRun(
            style: hasAudience ? console.style : .plain,
            isLive: isLive,
            // The prompt for a key appears only in a terminal.
            isAutomatic: command.hasOption("--auto") || !isLive,
            pace: hasAudience && isWatched ? pace : 0
        )
    }

    private static func parsePace(_ command: ParsedCommand) throws(UsageError) -> Int {
        let text = command.optionValue("--pace") ?? "100"
        guard let pace = Int(text.last == "%" ? text.dropLast() : text[...]),
            (0...100_000).contains(pace)
        else {
            throw UsageError(
                "--pace \(text) is not a whole percentage from 0 to 100000",
                hint: "For example: --pace 50"
            )
        }
        return pace
    }

    /// Returns whether the output is a terminal that can redraw lines.
    private static func canRedraw(_ style: TextStyle) throws(ClusterError) -> Bool {
        guard let width = style.width, getenv("TERM").map({ String(cString: $0) }) != "dumb" else {
            return false
        }
        guard width >= DemoScreen.width else {
            throw ClusterError(
                "a demo needs \(DemoScreen.width) columns; "
                    + "this terminal has \(width)",
                hint: "Make the window wider, or the font smaller."
            )
        }
        return true
    }

    private static func list(_ style: TextStyle) -> String {
        var table = ReportTable(indent: 2)
        for demo in BuiltInDemos.scripts {
            table.addRow([.plain(demo.path), .plain(demo.summary)])
        }
        return "Demos of multi-region behavior. Each runs on its own temporary cluster:\n\n"
            + table.rendered(style) + "\nStart with: atoll demo \(self.names[0])\n"
            + style.dim(
                "Each takes up to a minute. Press a key for each step, or use --auto.\n"
                    + "Each is a file that you can --copy and change.\n"
            )
    }
}
