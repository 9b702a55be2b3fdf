import CommandKit
import ControlAPI
import DataModel
import GlobalReplication
import JSON
import NodeCore
import Primitives
import Raft
import RaftGroups
import Simulation

/// Puts the messages between simulated nodes into words.
struct MessageDescriber {
    /// The page gives each kind a color.
    private enum Kind: String { case request, log, vote, replication, snapshot, routine }

    private let cluster: ScriptedCluster
    private let regionOfNode: [Int]
    /// The time that the page shows as zero.
    private let origin: Nanoseconds
    /// In each region, the partitions of the load's table, unless there is load.
    private let idleGroups: [[UInt64]]

    @MainLoop init(_ simulation: SimulatedBackend) {
        (self.cluster, self.origin) = (simulation.cluster, simulation.setupEnd)
        self.regionOfNode = simulation.cluster.plan.regionOfNode
        self.idleGroups = simulation.cluster.plan.regions.indices.map { region in
            guard simulation.load.settings == nil else { return [] }
            return simulation.readPartitions(of: DemoScript.Table.forLoad.name, in: region).map(
                \.id
            )
        }
    }

    /// Whether a message is a heartbeat, or otherwise has nothing to do with the user's actions.
    ///
    /// This reads no node, so it can be called while the sender is in the middle of its turn.
    func isRoutine(_ sent: LinkMessage) -> Bool {
        switch sent.message {
        case .raft(let group, _, _, let raft):
            raft.isEmptyAppend
                || self.idleGroups[self.regionOfNode[sent.from]].contains(group.number)
        case .operation, .operationResponse, .statementRequest, .work, .workDone, .replicated,
            .snapshotChunk, .snapshotReceived:
            false
        case .replicate(let batch): batch.changes.isEmpty
        case .quorum(let envelope):
            switch envelope.message.body {
            case .heartbeat: true
            case .raft(let raft): raft.isEmptyAppend
            case .submit, .rejected: false
            }
        default: true
        }
    }

    func describe(_ sent: LinkMessage) -> JSONValue {
        let (kind, text) = self.explain(sent)
        // Rounding up lets a stretch that ends at this time include the arrival.
        let time = { (instant: Instant) in
            JSONValue.integer((max(instant.nanoseconds, self.origin) - self.origin + 999) / 1_000)
        }
        return [
            "from": .integer(sent.from), "to": .integer(sent.to), "sentUs": time(sent.sentAt),
            "arrivesUs": sent.arrivesAt.map(time) ?? .null, "text": .string(text),
            "kind": .string((self.isRoutine(sent) ? .routine : kind).rawValue),
        ]
    }

    private func explain(_ sent: LinkMessage) -> (Kind, String) {
        switch sent.message {
        case .heartbeat: (.routine, "a heartbeat")
        case .heartbeatResponse: (.routine, "the response to a heartbeat")
        case .raft(let group, _, _, let raft): Self.explain(raft, of: self.name(of: group, sent))
        case .quorum(let envelope):
            switch envelope.message.body {
            case .heartbeat: (.routine, "a heartbeat of the regions' log of \(envelope.table)")
            case .raft(let raft): Self.explain(raft, of: "the regions that share \(envelope.table)")
            case .submit: (.request, "a request for the leader of the regions' log")
            case .rejected: (.request, "the rejection of a request to the regions' log")
            }
        case .operation, .statementRequest, .work:
            (.request, "a client's request, forwarded to the leader of its partition")
        case .operationResponse, .workDone: (.request, "the response to a forwarded request")
        case .replicate(let batch): (.replication, Self.explain(batch))
        case .replicated: (.replication, "the acknowledgment of replicated changes")
        case .snapshotChunk(let chunk):
            (.snapshot, "a part of a copy of \(self.name(of: chunk.group, sent))")
        case .snapshotReceived: (.snapshot, "the acknowledgment of a part of a copy")
        default: (.routine, "a message about the region's tables and nodes")
        }
    }

    private func name(of group: PartitionID, _ sent: LinkMessage) -> String {
        let process =
            self.cluster.machines[sent.from].process ?? self.cluster.machines[sent.to].process
        let name = process?.loop.node.reporter.raftGroupName(of: group)
        return group == .catalog ? "the catalog" : name.map { "partition \($0)" } ?? "a partition"
    }

    private static func explain(_ message: RaftMessage, of group: String) -> (Kind, String) {
        switch message {
        case .append(let append):
            let commit = "term \(append.term.value), committed up to \(append.commit.value)"
            guard let first = append.entries.first?.index.value,
                let last = append.entries.last?.index.value
            else { return (.log, "the commit index of \(group): \(commit)") }
            let entries = first == last ? "entry \(first)" : "entries \(first) to \(last)"
            return (.log, "append \(entries) to the log of \(group): \(commit)")
        case .appendResponse(let response):
            guard case .matched(let index) = response.outcome else {
                return (.log, "the log of \(group) lacks earlier entries")
            }
            return (.log, "the log of \(group) matches up to entry \(index.value)")
        case .requestVote(let request):
            let vote = request.isPreVote ? "pre-vote" : "vote"
            return (.vote, "a request for a \(vote) in term \(request.term.value) of \(group)")
        case .voteResponse(let response):
            let (vote, answer) = (
                response.isPreVote ? "pre-vote" : "vote", response.isGranted ? "granted" : "refused"
            )
            return (.vote, "the \(vote) in term \(response.term.value) of \(group) is \(answer)")
        case .timeoutNow: return (.vote, "the leader of \(group) transfers its leadership")
        case .resigned: return (.vote, "the leader of \(group) has resigned")
        }
    }

    private static func explain(_ batch: ReplicationBatch) -> String {
        let changes = batch.changes
        guard changes.count == 1 else {
            return "\(DisplayFormat.pluralize(changes.count, "change")) of \(batch.table)"
        }
        let item = changes[0].image.map { DiagramEvent.describe(JSONValue(Item(trusted: $0))) }
        let time = DiagramEvent.formatTimestamp(changes[0].version.timestamp.time)
        return "a change of \(batch.table): \(item ?? "a deletion"), with the timestamp \(time)"
    }
}

extension RaftMessage {
    fileprivate var isEmptyAppend: Bool {
        if case .append(let append) = self { append.entries.isEmpty } else { false }
    }
}

extension ReplicationBatch {
    fileprivate var changes: [RemoteChange] {
        var reader = ByteReader(self.batch)
        return (try? ChangeBatch(from: &reader))?.changes ?? []
    }
}
