import CommandKit
import ControlAPI
import JSON
import Primitives

/// The state of a cluster that a demo can show, read without a DynamoDB request.
@MainLoop protocol ClusterObserver: AnyObject {
    /// Returns each region's recent versions of an item, newest first.
    func readVersions(of key: JSONValue, in table: String) async throws(ClusterError)
        -> [[StoredItemVersion]]
    /// Returns a region's ring with its layout, and with the demo's latest change of nodes.
    func readRing(of table: String, in region: Int) async throws(ClusterError)
        -> SupervisorAPI.HashRingStatus
    func locate(_ key: String, in table: String) async throws(ClusterError)
        -> SupervisorAPI.KeyLocationReport
    func readReplicas(of table: String, in region: Int) async throws(ClusterError)
        -> [ReplicaStatus]
    func readLag(of table: String) async throws(ClusterError) -> [LinkLag]
    /// Returns the writes that lost to another region's write, newest first.
    func readConflicts(of table: String) async throws(ClusterError) -> [WriteConflict]
    /// Returns what the generated load achieved in one second.
    func measureLoad() async throws(ClusterError) -> LoadRates
}

/// One replica of a partition's Raft group.
struct ReplicaStatus {
    /// The partition's position in its table, from 1.
    var partition: Int
    var node: String
    /// Such as `leader`, `follower` or `candidate`.
    var role: String
    var term, commit: UInt64
    /// The node that it has voted for, and its log's last index; only a simulation knows these.
    var vote: String?
    var lastIndex: UInt64?
}

/// The replication from one region to another; a nil member is unknown.
struct LinkLag {
    var source, destination: String
    var pending: UInt64?
    /// The age of the oldest pending change.
    var oldest: Nanoseconds?
    /// Of the changes that have arrived in the last minute.
    var median, max: Nanoseconds?
}

struct WriteConflict {
    struct Write {
        var region: String
        var time: UInt64
        /// Null for a deletion, and nil if the conflict's record omits the item.
        var item: JSONValue?
    }

    var key: JSONValue
    var winner, loser: Write

    /// How much later the winner's timestamp is.
    var lead: Nanoseconds { self.winner.time - min(self.winner.time, self.loser.time) }

    var sentence: String {
        "\(self.describe(self.loser)) lost to \(self.describe(self.winner)), "
            + "whose timestamp is \(DisplayFormat.duration(self.lead)) later."
    }

    func describe(_ write: Write) -> String {
        let item = write.item.map { DiagramEvent.describe($0, key: self.key) }
        return "\(item ?? "a large item") (\(write.region))"
    }
}

/// Requests per second.
struct LoadRates {
    var served: Int = 0
    var failed: Int = 0
    var lastError: String?
}
