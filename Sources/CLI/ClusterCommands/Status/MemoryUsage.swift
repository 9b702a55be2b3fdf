import CommandKit
import ControlAPI
import JSON

/// The proportional memory (PSS) of a cluster's processes, which counts a shared page only once.
///
/// The command measures it, so the supervisor's polls of the nodes do not pay for it.
struct MemoryUsage {
    /// A node is absent if it is not running or cannot be measured.
    private(set) var nodeBytes: [String: UInt64] = [:]
    private var totalBytes: UInt64 = 0
    private var processCount = 0
    /// False if a running process cannot be measured, such as one of another user.
    private var isComplete = true

    /// Measures the supervisor, the gateway and all nodes; nil if they do not run on this host.
    init?(measuring cluster: ClusterState, status: ClusterStatus) {
        guard cluster.sharesProcessIDs, status.hosts?.isEmpty ?? true else { return nil }
        for node in status.nodes { self.nodeBytes[node.name] = self.addProcess(node.pid) }
        let daxPIDs = (status.dax ?? []).flatMap(\.nodes).map(\.pid)
        for pid in [cluster.pid, status.gateway.pid] + daxPIDs { _ = self.addProcess(pid) }
        guard self.processCount > 0 else { return nil }
    }

    private mutating func addProcess(_ pid: Int32?) -> UInt64? {
        guard let pid else { return nil }
        guard let bytes = ProcessTable.proportionalBytes(of: pid) else {
            if ProcessTable.isAlive(pid) { self.isComplete = false }
            return nil
        }
        self.totalBytes += bytes
        self.processCount += 1
        return bytes
    }

    var json: JSONValue {
        let nodes = self.nodeBytes.sorted { $0.key < $1.key }
        return [
            "totalBytes": .integer(self.totalBytes), "complete": .bool(self.isComplete),
            "nodeBytes": .object(nodes.map { JSONValue.Member($0.key, .integer($0.value)) }),
        ]
    }

    var text: String {
        "memory use: \(DisplayFormat.bytes(self.totalBytes))\(self.isComplete ? "" : " or more") "
            + "in \(self.processCount) processes (proportional set size)\n"
    }
}
