import ClusterProcesses
import CommandKit
public import ControlAPI
import HTTPClient

/// How the nodes are asked for the ledgers of conflicts.
public struct LedgerNodes {
    /// Who leads which partition now.
    public var look: @MainLoop () async -> ChangeCensus
    /// What a node tells of a partition behind a number: its next entries, or nil when it answers
    /// with none.
    public var page:
        @MainLoop (_ node: Int, _ partition: UInt64, _ after: UInt64) async -> [NodeAPI.Conflict]?

    public init(
        look: @escaping @MainLoop () async -> ChangeCensus,
        page: @escaping @MainLoop (Int, UInt64, UInt64) async -> [NodeAPI.Conflict]?
    ) {
        self.look = look
        self.page = page
    }
}

extension LedgerNodes {
    /// The nodes of a cluster that runs.
    @MainLoop init(_ changes: ChangeWatch, _ http: HTTPClient) {
        self.look = {
            await changes.look()
            return changes.census
        }
        self.page = { node, partition, after in
            let request = NodeAPI.ConflictsRequest { ($0.partition, $0.after) = (partition, after) }
            let page = await http.call(NodeAPI.conflicts, request, port: changes.nodes[node].port)
            return page.flatMap { $0.conflicts.isEmpty ? nil : $0.conflicts }
        }
    }
}
