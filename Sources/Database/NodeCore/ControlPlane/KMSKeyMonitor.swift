import Catalog
import Primitives
import RaftGroups

/// Tracks the state of KMS keys and pauses replicas whose key is unusable.
struct KMSKeyMonitor {
    private(set) var book = KMSKeyStates()
    /// Whether any key is unusable; while false, requests skip all other key checks.
    private(set) var hasUnusableKey = false
    /// Whether any replica lacked its key at the last check.
    private var hasKeyless = false

    mutating func update(_ book: KMSKeyStates) {
        self.book = book
        self.hasUnusableKey = book.hasInaccessibleKeys
    }

    var isIdle: Bool { !self.hasUnusableKey && !self.hasKeyless }

    /// Treats a replica without its key like one without replication permission.
    ///
    /// Replication stops in both directions, and the replica's timeout starts.
    mutating func pauseKeylessReplicas(
        _ controller: TableKeyService,
        _ rounds: inout CatalogReconciler,
        _ groups: GroupTable,
        _ turn: inout Turn
    ) {
        let (keyless, own) = (controller.replicasWithoutKeys, turn.settings.region)
        self.hasKeyless = !keyless.isEmpty
        rounds.deny(keyless: keyless.filter { $0.region == own }.map(\.table.id))
        let pauses = keyless.flatMap { table, region in
            let targets = region == own ? table.global?.replicas.map(\.region) ?? [] : [region]
            return targets.filter { $0 != own }.map { TablePause(of: table.name, to: $0) }
        }
        guard pauses != turn.peers.keylessTables else { return }
        turn.peers.keylessTables = pauses
        groups.applyReplicationPauses(&turn)
    }
}
