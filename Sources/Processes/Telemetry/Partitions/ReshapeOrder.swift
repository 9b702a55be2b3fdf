import ClusterReports
import CommandKit
public import ControlAPI

/// The next step for a manual split or merge, given the region's current partitions.
public enum ReshapeOrder: Equatable, Sendable {
    /// Send a proposal to the catalog's leader; a split has a split point.
    case propose(parents: [UInt64], at: String?)
    /// The partition's leader must first find the split point that halves its bytes.
    case survey(partition: UInt64, node: String)
    case refuse(status: Int, String, hint: String)

    /// `census` must have been polled with the request's key.
    ///
    /// If the request has an `id`, that partition is halved whatever its position.
    public init(_ wish: SupervisorAPI.ReshapeRequest, isMerge: Bool, _ census: PartitionCensus) {
        let (name, index) = (wish.table, wish.index)
        let list = "List the partitions: atoll partitions \(name) --region \(census.region)"
        guard let table = census.tables.first(where: { $0.index == index }) else {
            let text = "\(name) has no global secondary index \(index ?? "") in \(census.region)"
            self = .refuse(status: 404, text, hint: list)
            return
        }
        let partitions = table.partitions
        if let id = wish.id {
            guard let partition = partitions.first(where: { $0.id == id }) else {
                self = .refuse(
                    status: 409,
                    "the partition has already been split or merged",
                    hint: list
                )
                return
            }
            self.init(halving: partition, census)
            return
        }
        let place = table.place
        if let key = wish.at ?? wish.key, place == nil {
            let form = table.keyForm
            self = .refuse(
                status: 400,
                "\(key) does not match the key schema",
                hint: "Specify values for \(form)."
            )
            return
        }
        let position =
            place.map { place in partitions.count { $0.from <= place } }
            ?? wish.partition ?? 0
        guard position >= 1, position <= partitions.count - (isMerge ? 1 : 0) else {
            let has = "\(name) has \(Figures.count(partitions.count, "partition")) in this region"
            let text =
                position == partitions.count
                ? "partition \(position) is the last one: there is no next partition to merge it "
                    + "with"
                : "there is no partition \(position): \(has)"
            self = .refuse(status: 404, text, hint: list)
            return
        }
        let ids = partitions[(position - 1)...].map(\.id)
        if isMerge {
            self = .propose(parents: Array(ids.prefix(2)), at: nil)
        } else if wish.at != nil, let place {
            self = .propose(parents: [ids[0]], at: place)
        } else {
            self.init(halving: partitions[position - 1], census)
        }
    }

    /// Splits at the middle of the bytes or, if there is none, at the middle of the token range.
    private init(halving partition: NodeAPI.Partitions.Partition, _ census: PartitionCensus) {
        let id = partition.id
        guard let lead = census.lead(of: id) else {
            self = .refuse(status: 503, "the partition has no leader", hint: "See atoll status.")
            return
        }
        guard let obstacle = lead.report.obstacle else {
            self =
                lead.report.middle.map { .propose(parents: [id], at: $0) }
                ?? .survey(partition: id, node: lead.node)
            return
        }
        let span = KeySpan(from: partition.from, to: partition.to)
        let (first, last) = (KeySpan.token(of: span.from), KeySpan.token(of: span.to))
        guard last - first >= 2 else {
            let text = "cannot find a split point: \(obstacle)"
            self = .refuse(status: 409, text, hint: "Specify a key: --at KEY")
            return
        }
        self = .propose(parents: [id], at: KeySpan.place(of: last - (last - first) / 2))
    }
}
