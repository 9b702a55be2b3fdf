import ClusterProcesses
import CommandKit
import EventLoop
import ExperimentMetrics
import History
import OperatingSystem
import Primitives
import Topology

/// Follows the nodes' ``ReplicaTrace`` for one window, and tracks whether it is complete.
@MainLoop final class ReplicaTraceReader {
    private struct Position {
        var segment: Int
        var offset = 0
    }

    /// Several times what fills a window, so that a full one still gets its requests' versions.
    private static let bytesMax = 160 << 20

    /// The reason why records are missing, if any are.
    private(set) var gap: String?
    private let processes: ClusterProcessManager
    private let folder: String
    private var bytesRead = 0
    private var positions: [Int: Position] = [:]
    /// The time of each node's latest list of led partitions, which every process writes first.
    private var lastLeaderships: [Int: UInt64] = [:]

    init(_ processes: ClusterProcessManager) {
        self.processes = processes
        self.folder = Self.folder(of: processes.cluster)
    }

    static func folder(of cluster: ClusterContext) -> String {
        "\(cluster.directory.path)/\(ReplicaTrace.folder)"
    }

    /// Adds the records to the window that it does not have yet.
    func read(into window: inout TrafficWindow) {
        guard self.processes.hosts == nil else {
            return self.gap = "nodes on other hosts do not record their writes"
        }
        let entries = Dictionary(grouping: Files.entryNames(in: self.folder)) { entry in
            entry[..<(entry.lastIndex(of: ".") ?? entry.endIndex)]
        }
        // A later node can have the name of one that has left, and continues its segments.
        let nodes = Dictionary(self.processes.nodes.map { ($0.name, $0) }) { _, later in later }
        for node in nodes.values.sorted(by: { $0.index < $1.index }) {
            let segments = ReplicaTrace.segments(
                of: node.name,
                among: entries[node.name[...]] ?? []
            )
            for segment in segments where segment >= self.positions[node.index]?.segment ?? 0 {
                guard self.bytesRead < Self.bytesMax else {
                    return self.gap = "too many writes were applied"
                }
                let isRead = self.read(segment, of: node, into: &window)
                if !isRead { self.gap = "some records of \(node.name) are missing" }
            }
            let isRecording =
                !segments.isEmpty && self.lastLeaderships[node.index] ?? 0 >= node.startedAt
            if !isRecording, node.condition == .ready {
                self.gap = "\(node.name) did not record its writes"
            }
        }
    }

    /// Returns false if records were skipped.
    private func read(_ segment: Int, of node: NodeProcess, into window: inout TrafficWindow)
        -> Bool
    {
        let former = self.positions[node.index]
        var position = former?.segment == segment ? former! : Position(segment: segment)
        // The node may have removed its oldest segment since the folder was listed.
        guard
            let bytes = Self.readFile(
                "\(self.folder)/\(node.name).\(segment)",
                from: position.offset
            )
        else { return former == nil }
        var hasLostStart = former == nil && segment > 1
        let source = TrafficWindow.Node(index: UInt16(node.index), region: node.node.region.rank)
        let count = ReplicaTraceRecord.read(bytes) { record in
            if case .leads(_, let time) = record {
                self.lastLeaderships[node.index] = time
                if exchange(&hasLostStart, with: false) { window.markIncomplete(until: time) }
            }
            window.add(record, of: source)
        }
        position.offset += count ?? bytes.count
        self.positions[node.index] = position
        self.bytesRead += bytes.count
        return count != nil && segment <= (former?.segment ?? segment) + 1
    }

    private static func readFile(_ path: String, from offset: Int) -> [UInt8]? {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: max(0, Int(lseek(file, 0, SEEK_END)) - offset))
        guard !bytes.isEmpty else { return [] }
        return pread(file, &bytes, bytes.count, off_t(offset)) == bytes.count ? bytes : nil
    }
}
