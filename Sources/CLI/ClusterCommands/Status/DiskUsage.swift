import CommandKit
import ControlAPI
import JSON
import OperatingSystem
import UserText

/// The space that a cluster's directory takes, divided by use.
///
/// The files give the sizes. The nodes' reports only divide them, so the parts add up to the total.
struct DiskUsage {
    /// A use of space; the raw value is its name in JSON.
    enum Part: String, CaseIterable {
        case items, storeOverhead
        case replicationBacklog, stream, otherReaders, followers, unflushed, garbage
        case unknown, other

        var label: String {
            switch self {
            case .items: "items, all replicas"
            case .storeOverhead: "store: metadata, and data awaiting compaction"
            case .replicationBacklog: "journal: replication backlog"
            case .stream: "journal: streams"
            case .otherReaders: "journal: index, PITR and split backlog"
            case .followers: "journal: kept for followers"
            case .unflushed: "journal: not yet flushed"
            case .garbage: "journal: garbage and spare space"
            case .unknown: "unknown: data of nodes without a report"
            case .other: "other files"
            }
        }
    }

    /// The text omits smaller parts, and smaller files are not named.
    private static let shownBytesMin: UInt64 = 1_000_000

    /// A part is absent if no node has reported it.
    private var parts: [Part: UInt64] = [.unknown: 0]
    /// The largest files and folders of ``Part/other``.
    private var largest: [(path: String, bytes: UInt64)] = []
    private var counter = FileSpaceCounter()
    /// Whether the nodes keep their data on their own hosts.
    private let isAttached: Bool

    init(measuring directory: ClusterDirectory, status: ClusterStatus) {
        self.isAttached = status.hosts?.isEmpty == false
        let (names, nodes) = (directoryEntries(directory.nodesDirectory).sorted(), status.nodes)
        // Stores come first, because backups hold hard links to their files.
        for name in names where directory.holdsData(of: name) {
            let report = nodes.first { $0.name == name }?.report
            self.addNode(at: directory.dataDirectory(name), retained: report?.retainedBytes)
        }
        var other: UInt64 = 0
        let logs = names.map { "nodes/\($0)/node.log" }
        for path in logs + directoryEntries(directory.path).sorted() + ["."] {
            let bytes = self.counter.countBytes(under: "\(directory.path)/\(path)")
            other += bytes
            if bytes >= Self.shownBytesMin { self.largest.append((path, bytes)) }
        }
        self.parts[.other] = other
        self.largest = Array(self.largest.sorted { $0.bytes > $1.bytes }.prefix(5))
    }

    private mutating func addNode(at path: String, retained: NodeAPI.Status.RetainedBytes?) {
        let store = self.counter.countBytes(under: path + "/db")
        let journal = self.counter.countBytes(under: path + "/journal")
        guard let retained else { return self.divide(store + journal, among: [], rest: .unknown) }
        self.divide(store, among: [(.items, retained.items)], rest: .storeOverhead)
        let claims: [(Part, UInt64)] = [
            (.replicationBacklog, retained.replicationBacklog), (.stream, retained.stream),
            (.otherReaders, retained.otherReaders), (.followers, retained.followers),
            (.unflushed, retained.unflushed),
        ]
        self.divide(journal, among: claims, rest: .garbage)
    }

    /// Grants each claim what is left of `bytes`; unflushed items, for example, are in no file yet.
    private mutating func divide(_ bytes: UInt64, among claims: [(Part, UInt64)], rest: Part) {
        var left = bytes
        for (part, claim) in claims {
            self.parts[part, default: 0] += min(claim, left)
            left -= min(claim, left)
        }
        self.parts[rest, default: 0] += left
    }

    private var totalBytes: UInt64 { self.parts.values.reduce(0, +) }

    var json: JSONValue {
        let parts = Part.allCases.map { part in
            JSONValue.Member(part.rawValue, self.parts[part].map { .integer($0) } ?? .null)
        }
        let largest = self.largest.map { file -> JSONValue in
            ["path": .string(file.path), "bytes": .integer(file.bytes)]
        }
        let isComplete = self.counter.isComplete && !self.isAttached
        return [
            "totalBytes": .integer(self.totalBytes), "complete": .bool(isComplete),
            "parts": .object(parts), "largestOther": .array(largest),
        ]
    }

    func render(_ style: TextStyle) -> String {
        var text = "\ndisk use: \(DisplayFormat.bytes(self.totalBytes))"
        if self.isAttached { text += ", without the data on the nodes' hosts" }
        if !self.counter.isComplete {
            text += style.yellow(" or more; some files are unreadable, or there are too many")
        }
        text += "\n"
        for part in Part.allCases {
            guard let bytes = self.parts[part], bytes >= Self.shownBytesMin else { continue }
            text += Self.renderLine(bytes, label: part.label, width: 10)
        }
        for (path, bytes) in self.largest {
            text += Self.renderLine(bytes, label: TextEscaper.escapeForTerminal(path), width: 20)
        }
        return text
    }

    private static func renderLine(_ bytes: UInt64, label: String, width: Int) -> String {
        let size = DisplayFormat.bytes(bytes)
        return String(repeating: " ", count: max(0, width - size.count)) + "\(size)  \(label)\n"
    }
}
