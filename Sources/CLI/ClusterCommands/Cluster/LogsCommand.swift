import CommandKit
import LabKit
import OperatingSystem
import UserText

/// `atoll logs`: prints the log files of a cluster's processes, and optionally follows them.
enum LogsCommand {
    private static let followIntervalUs: UInt32 = 200_000

    static func run(_ command: ParsedCommand, _ console: Console) throws(ClusterError) -> Int32 {
        StoredCluster.useEnclosingProject()
        let cluster = try self.findCluster(named: command.optionValue("--cluster"))
        let selected = command.positional(at: 0)
        let limit = try command.integerOption("--limit") ?? (selected == nil ? 10 : 1_000)
        try self.checkHasLog(selected, in: cluster)
        let isFollowing = command.hasOption("--follow")
        var readers: [String: LogFileReader] = [:]
        var isFirstPass = true
        repeat {
            if !isFirstPass { usleep(self.followIntervalUs) }
            // Nodes can join while the command follows.
            let logs = self.listLogs(in: cluster.directory).filter {
                $0.name == selected ?? $0.name
            }
            let width = logs.map(\.name.count).max() ?? 0
            for (name, path) in logs {
                let lines = try readers[path, default: LogFileReader(path: path)].readNewLines(
                    last: isFirstPass ? Int(clamping: limit) : nil,
                    includingUnfinished: !isFollowing
                )
                if isFirstPass, selected != nil, Files.size(path) == 0 {
                    console.printError("\(path) is empty")
                }
                let label = TextEscaper.escapeForTerminal(name)
                let gap = String(repeating: " ", count: width - name.count)
                let prefix = selected == nil ? console.style.dim("\(label)\(gap) | ") : ""
                let text = lines.map { prefix + self.formatLine($0) + "\n" }.joined()
                guard console.print(text) else { return ExitCode.success }
            }
            isFirstPass = false
        } while isFollowing && !Files.isMissing(cluster.directory.path)
        return ExitCode.success
    }

    /// Returns the named cluster, or else the only one that runs, or else the only one.
    private static func findCluster(named name: String?) throws(ClusterError) -> StoredCluster {
        if let name { return try StoredCluster.find(named: name) }
        let all = StoredCluster.all
        let active = all.filter { $0.phase != .stopped }
        if let chosen = active.first(where: { $0.name == ClusterDirectory.preferredName }) {
            return chosen
        }
        let candidates = active.isEmpty ? all : active
        guard let first = candidates.first else {
            throw ClusterError(
                "there is no cluster in \(ClusterDirectory.root)",
                hint: "Start one: atoll up"
            )
        }
        guard candidates.count == 1 else {
            throw ClusterError(
                "there are several clusters: \(candidates.map(\.name).joined(separator: ", "))",
                hint: "Choose one: --cluster \(first.name)"
            )
        }
        return first
    }

    private static func listLogs(in directory: ClusterDirectory) -> [(name: String, path: String)] {
        var logs = [("supervisor", directory.supervisorLog), ("gateway", directory.gatewayLog)]
        logs.append(("setup", directory.path + "/setup/log"))
        logs += Files.entryNames(in: directory.nodesDirectory).map {
            ($0, directory.nodeLogPath($0))
        }
        for cache in Files.entryNames(in: directory.dax) {
            let folder = directory.dax + "/" + cache
            for file in Files.entryNames(in: folder) where file.hasSuffix(".log") {
                logs.append((String(file.dropLast(".log".count)), folder + "/" + file))
            }
        }
        return logs.filter { Files.exists($0.1) }
    }

    private static func checkHasLog(_ name: String?, in cluster: StoredCluster) throws(ClusterError)
    {
        let names = self.listLogs(in: cluster.directory).map(\.name)
        guard let name, !names.contains(name) else { return }
        let hint =
            if name == "supervisor" {
                "Without --detach, \"atoll up\" prints the supervisor's log in its terminal."
            } else if cluster.state?.isAttached == true {
                "Each node writes node.log in the --data folder of its agent, on its host."
            } else {
                "It has logs of: \(NameListFormatter.format(names, max: 12))"
            }
        throw ClusterError(
            "cluster \(cluster.name) has no log of \(TextEscaper.quoteForShell(name))",
            hint: hint
        )
    }

    /// Replaces a node's leading timestamp, `SECONDS.MILLISECONDS` since 1970, with the local time.
    private static func formatLine(_ line: String) -> String {
        let stamp = line.prefix { $0 != " " }
        let parts = stamp.split(separator: ".")
        guard parts.map(\.count) == [10, 3], let seconds = UInt32(parts[0]),
            let milliseconds = UInt64(parts[1])
        else { return line }
        let nanoseconds = UInt64(seconds) * 1_000_000_000 + milliseconds * 1_000_000
        return LocalTimeFormat.localTime(nanoseconds) + line.dropFirst(stamp.count)
    }
}
