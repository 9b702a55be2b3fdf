import ClusterReports
import CommandKit
import JSON

/// What one node said of the copies in its region (`GET /_atoll/copies`).
public struct NodeCopies: Sendable {
    /// One life of a node's disk.
    public struct Replica: Hashable, Sendable {
        public var node: String
        public var incarnation: Int

        init?(_ json: JSONValue) {
            guard let node = json["node"]?.string, let incarnation = json["incarnation"]?.int
            else { return nil }
            self.node = node
            self.incarnation = incarnation
        }
    }

    /// What the node knows of a group whose leader is in doubt.
    public struct Account: Sendable {
        public var name: String
        var leader: String?
        var silentMilliseconds: UInt64?
        var isHeld: Bool
        public var voters: [Replica]
    }

    /// Zero for a node that came back without its disk and is not let in yet.
    public var incarnation: Int
    var catalogVersion: Int
    /// All that its catalog names.
    public var groups: [Int]
    var led: Set<Int>
    /// How nodes stand in the groups that this one leads.
    var refills: [String: (incarnation: Int, filling: RebuildProgress)] = [:]
    public var accounts: [Int: Account] = [:]
    /// Of the groups that it leads, those that would be lost with some disks.
    var endangered: [EndangeredGroup] = []
    var endangeredCount: Int

    init(_ json: JSONValue, region: String) {
        self.incarnation = json["incarnation"]?.int ?? 0
        self.catalogVersion = json["catalogVersion"]?.int ?? 0
        self.groups = json.list("groups").compactMap(\.int)
        self.led = Set(json.list("led").compactMap(\.int))
        for refill in json.list("refills") {
            guard let replica = Replica(refill) else { continue }
            self.refills[replica.node] = (replica.incarnation, RebuildProgress(refill))
        }
        let endangered = json["endangered"]?["groups"]?.array ?? []
        self.endangered = endangered.map { EndangeredGroup($0, region: region) }
        self.endangeredCount = json["endangered"]?["count"]?.int ?? 0
    }

    /// Takes in the accounts of another answer of the node.
    mutating func addAccounts(_ json: JSONValue) {
        for account in json.list("accounts") {
            guard let id = account["id"]?.int else { continue }
            self.accounts[id] = Account(
                name: account["name"]?.string ?? "\(id)",
                leader: account["leader"]?.string,
                silentMilliseconds: account["silentMs"]?.uint64,
                isHeld: account["held"]?.bool ?? false,
                voters: account.list("voters").compactMap(Replica.init)
            )
        }
    }
}
