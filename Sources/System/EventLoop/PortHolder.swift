import OperatingSystem

/// The process that listens on a TCP port of this machine, as far as this user may see it.
public func findListeningProcess(port: UInt16) -> (pid: Int32, command: String)? {
    PortTable.listeningProcess(port: port).map { ($0.pid, commandLine(of: $0) ?? "?") }
}

/// Whether any user's process listens on a local TCP port.
public func hasListener(port: UInt16) -> Bool { PortTable.hasListener(port: port) }

/// A process's command line with its arguments, or its short name when it has none.
private func commandLine(of process: SystemProcess) -> String? {
    var words = process.arguments
    while words.last == "" { words.removeLast() }
    return words.isEmpty ? process.name : words.joined(separator: " ")
}

/// The length to which error messages truncate a command line.
private let commandLengthMax = 60

func portInUseMessage(_ port: UInt16) -> String {
    guard let holder = findListeningProcess(port: port) else {
        return "port \(port) is in use ("
            + (hasListener(port: port)
                ? "by a process of another user)"
                : "with no listener: by a connection, or by a process that has just exited)")
    }
    let isLong = holder.command.count > commandLengthMax
    let command = isLong ? holder.command.prefix(commandLengthMax) + "…" : holder.command
    return "port \(port) is in use by process \(holder.pid): \(command)"
}
