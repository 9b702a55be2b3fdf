import ClusterProcesses
import CommandKit
import HTTPClient
public import JSON

/// How the nodes are asked for the ledgers of conflicts.
public struct LedgerNodes {
    /// Who leads which partition now.
    public var look: @MainLoop () async -> ChangeCensus
    /// What a node tells of a partition behind a number: its next entries, or nil when it answers
    /// with none.
    public var page:
        @MainLoop (_ node: Int, _ partition: UInt64, _ after: UInt64) async -> [JSONValue]?

    public init(
        look: @escaping @MainLoop () async -> ChangeCensus,
        page: @escaping @MainLoop (Int, UInt64, UInt64) async -> [JSONValue]?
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
            let page = "/_atoll/conflicts?partition=\(partition)&after=\(after)"
            let request = HTTPClient.Request("GET", page, port: changes.nodes[node].port)
            let entries = await http.send(request).okJSON?.list("conflicts") ?? []
            return entries.isEmpty ? nil : entries
        }
    }
}
