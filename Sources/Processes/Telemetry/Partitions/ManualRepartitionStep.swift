import ClusterReports
import CommandKit
public import ControlAPI

/// The next step for a manual split or merge, given the region's current partitions.
public enum ManualRepartitionStep: Equatable, Sendable {
    /// Send a proposal to the catalog's leader; a split has a split point.
    case propose(parents: [UInt64], at: String?)
    /// The partition's leader must first find the split point that halves its bytes.
    case findSplitPoint(partition: UInt64, node: String)
    case reject(status: Int, String, hint: String)

    /// Decides the next step; `summary` must have been polled with the request's key.
    ///
    /// If the request has an `id`, that partition is halved whatever its position.
    public init(
        _ request: SupervisorAPI.SplitOrMergeRequest,
        isMerge: Bool,
        _ summary: RegionPartitionSummary
    ) {
        let (name, index) = (request.table, request.index)
        let list = "List the partitions: atoll partitions \(name) --region \(summary.region)"
        guard let table = summary.tables.first(where: { $0.index == index }) else {
            let text = "\(name) has no global secondary index \(index ?? "") in \(summary.region)"
            self = .reject(status: 404, text, hint: list)
            return
        }
        let partitions = table.partitions
        if let id = request.id {
            guard let partition = partitions.first(where: { $0.id == id }) else {
                self = .reject(
                    status: 409,
                    "the partition has already been split or merged",
                    hint: list
                )
                return
            }
            self.init(halving: partition, summary)
            return
        }
        let keyPosition = table.place
        if let key = request.at ?? request.key, keyPosition == nil {
            let form = table.keyForm
            self = .reject(
                status: 400,
                "\(key) does not match the key schema",
                hint: "Specify values for \(form)."
            )
            return
        }
        let position =
            keyPosition.map { keyPosition in partitions.count { $0.from <= keyPosition } }
            ?? request.partition ?? 0
        guard position >= 1, position <= partitions.count - (isMerge ? 1 : 0) else {
            let has =
                "\(name) has \(DisplayFormat.pluralize(partitions.count, "partition")) "
                + "in this region"
            let text =
                position == partitions.count
                ? "partition \(position) is the last one: there is no next partition to merge it "
                    + "with"
                : "there is no partition \(position): \(has)"
            self = .reject(status: 404, text, hint: list)
            return
        }
        let ids = partitions[(position - 1)...].map(\.id)
        if isMerge {
            self = .propose(parents: Array(ids.prefix(2)), at: nil)
        } else if request.at != nil, let keyPosition {
            self = .propose(parents: [ids[0]], at: keyPosition)
        } else {
            self.init(halving: partitions[position - 1], summary)
        }
    }

    /// Splits at the middle of the bytes or, if there is none, at the middle of the token range.
    private init(
        halving partition: NodeAPI.PartitionsResponse.Partition,
        _ summary: RegionPartitionSummary
    ) {
        let id = partition.id
        guard let lead = summary.leader(of: id) else {
            self = .reject(status: 503, "the partition has no leader", hint: "See atoll status.")
            return
        }
        guard let blocker = lead.report.obstacle else {
            self =
                lead.report.middle.map { .propose(parents: [id], at: $0) }
                ?? .findSplitPoint(partition: id, node: lead.node)
            return
        }
        let span = HexKeyRange(from: partition.from, to: partition.to)
        let (first, last) = (
            HexKeyRange.ringToken(atBoundary: span.from), HexKeyRange.ringToken(atBoundary: span.to)
        )
        guard last - first >= 2 else {
            let text = "cannot find a split point: \(blocker)"
            self = .reject(status: 409, text, hint: "Specify a key: --at KEY")
            return
        }
        self = .propose(
            parents: [id],
            at: HexKeyRange.keyBoundary(atToken: last - (last - first) / 2)
        )
    }
}
