/// Reads the kernel's tables of the ports in use.
public enum PortTable {
    /// One line of `/proc/net/tcp` or a similar table.
    package struct Row {
        package let port: UInt16
        let remotePort: UInt16?
        package let isListening: Bool
        package let inode: String

        /// Parses the columns: number, local address:port, remote address:port, state … inode.
        package init?(parsing line: [UInt8]) {
            let columns = KernelText.words(in: line)
            guard columns.count > 9,
                let port = UInt16(columns[1].split(separator: ":").last ?? "", radix: 16)
            else { return nil }
            (self.port, self.isListening, self.inode) = (port, columns[3] == "0A", columns[9])
            self.remotePort = UInt16(columns[2].split(separator: ":").last ?? "", radix: 16)
        }
    }

    /// Whether any user's process listens on a TCP port.
    public static func hasListener(port: UInt16) -> Bool { !self.listeners(port: port).isEmpty }

    /// Returns the TCP ports on which any user's process listens, which takes milliseconds.
    public static func listeningPorts() -> Set<UInt16> {
        Set(self.rows(of: "tcp", while: \.isListening).map(\.port))
    }

    /// Returns a process that listens on a TCP port, if this user may inspect it.
    public static func listeningProcess(port: UInt16) -> SystemProcess? {
        let targets = self.listeners(port: port).map { "socket:[\($0.inode)]" }
        if targets.isEmpty { return nil }
        return SystemProcess.all.first { process in
            process.descriptors.contains {
                targets.contains(linkTarget(process.link(to: $0)) ?? "")
            }
        }
    }

    /// Returns the TCP ports on which any of the processes listens, in order.
    public static func listeningPorts(of processes: [SystemProcess]) -> [UInt16] {
        let targets = Set(
            processes.flatMap { process in
                process.descriptors.compactMap { linkTarget(process.link(to: $0)) }
            }
        )
        let rows = self.rows(of: "tcp", while: \.isListening)
        return Set(rows.filter { targets.contains("socket:[\($0.inode)]") }.map(\.port)).sorted()
    }

    /// Returns the TCP connections to `ports` that processes or their descendants hold right now.
    public static func connections(to ports: Set<UInt16>, below roots: [Int32]) -> [(
        root: Int32, port: UInt16
    )] {
        let findOwners = { () -> [String: Int32] in
            var owners: [String: Int32] = [:]
            for root in roots.reversed() {
                for process in SystemProcess(root).withDescendants {
                    let links = process.descriptors.map { process.link(to: $0) }
                    for target in links.compactMap({ linkTarget($0) }) { owners[target] = root }
                }
            }
            return owners
        }
        var found: [(root: Int32, port: UInt16)] = []
        var line = [CChar](repeating: 0, count: 512)
        for path in ["/proc/net/tcp", "/proc/net/tcp6"] {
            guard let file = fopen(path, "re") else { continue }
            defer { fclose(file) }
            // A call can be shorter than the scan, so its owner is looked up as soon as it appears.
            var (owners, lookups) = ([String: Int32](), 0)
            while fgets(&line, Int32(line.count), file) != nil {
                // Most rows are closed connections. The state 01 is ESTABLISHED.
                guard strstr(line, " 01 ") != nil,
                    let row = Row(parsing: line.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }),
                    let port = row.remotePort, ports.contains(port)
                else { continue }
                if lookups < 4 || lookups % 256 == 0 { owners = findOwners() }
                lookups += 1
                if let root = owners["socket:[\(row.inode)]"] { found.append((root, port)) }
            }
        }
        return found
    }

    public static func hasUDPSocket(port: UInt16) -> Bool {
        self.rows(of: "udp", while: { _ in true }).contains { $0.port == port }
    }

    private static func listeners(port: UInt16) -> [Row] {
        // The kernel lists listeners first; behind them may come tens of thousands of
        // connections, which take seconds to read.
        self.rows(of: "tcp", while: \.isListening).filter { $0.port == port }
    }

    private static func rows(of table: String, while isWanted: (Row) -> Bool) -> [Row] {
        var rows: [Row] = []
        var line = [CChar](repeating: 0, count: 512)
        for path in ["/proc/net/\(table)", "/proc/net/\(table)6"] {
            guard let file = fopen(path, "re") else { continue }
            defer { fclose(file) }
            while fgets(&line, Int32(line.count), file) != nil {
                let bytes = line.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }
                guard let row = Row(parsing: bytes) else { continue }
                guard isWanted(row) else { break }
                rows.append(row)
            }
        }
        return rows
    }
}
