import Catalog
import Primitives
import RaftGroups

/// What a node was last told of the keys of KMS, and what it stops for want of them.
struct KeyWatch {
    private(set) var book = KeyBook()
    /// All that a request looks at while every key can be used.
    private(set) var isWanting = false
    /// Some replica was without its key when it last looked.
    private var hasKeyless = false

    mutating func take(_ book: KeyBook) {
        self.book = book
        self.isWanting = book.isWanting
    }

    var isIdle: Bool { !self.isWanting && !self.hasKeyless }

    /// A replica without its key is as one without its permission: nothing goes to or from it, and
    /// its time runs.
    mutating func follow(
        _ desk: KeyDesk,
        _ rounds: inout CatalogRounds,
        _ groups: GroupTable,
        _ turn: inout Turn
    ) {
        let (keyless, own) = (desk.keyless, turn.settings.region)
        self.hasKeyless = !keyless.isEmpty
        rounds.deny(keyless: keyless.filter { $0.region == own }.map(\.table.id))
        let pauses = keyless.flatMap { table, region in
            let targets = region == own ? table.global?.replicas.map(\.region) ?? [] : [region]
            return targets.filter { $0 != own }.map { TablePause(of: table.name, to: $0) }
        }
        guard pauses != turn.peers.keylessTables else { return }
        turn.peers.keylessTables = pauses
        groups.followPauses(&turn)
    }
}
