import DynamoAPI
import NodeCore
import PartitionStore
import Primitives

/// Follows the name of the table that comes and goes through the tables that have it in one region.
///
/// - A write that begins when a table is active does not end in a former one of its name.
/// - A scan that says it is complete shows every item that was acknowledged before, whatever
///   became of its table meanwhile.
struct NameWatch {
    /// How things stood when a request began.
    struct Beginning {
        fileprivate var active: TableID?
        fileprivate var keys: Set<[UInt8]>
    }

    /// The newest table that a node has known, and the newest that one has called active.
    private var known: TableID?
    private var active: TableID?
    /// Acknowledged, and certainly in the active table; nobody deletes items.
    private var keys: Set<[UInt8]> = []

    mutating func saw(_ id: TableID, isActive: Bool) {
        if self.known.map({ $0 < id }) ?? true {
            self.known = id
            self.keys = []
        }
        if isActive, id == self.known { self.active = id }
    }

    var beginning: Beginning { Beginning(active: self.active, keys: self.keys) }

    /// No other table had the name while a request was under way.
    private func isSame(since beginning: Beginning) -> Bool {
        beginning.active != nil && beginning.active == self.known
    }

    /// A write was acknowledged; returns what is wrong with it.
    mutating func wrote(
        _ write: [UInt8],
        key: [UInt8],
        since beginning: Beginning,
        _ machines: [Machine],
        _ world: World
    ) -> String? {
        if self.isSame(since: beginning) { self.keys.insert(key) }
        guard let active = beginning.active else { return nil }
        for machine in machines {
            guard let table = machine.process?.loop.node.sharedTable(Churn.table),
                table.id < active,
                world.versions(on: machine, of: Churn.table)
                    .contains(where: { $0.record.item?.writeID == write })
            else { continue }
            return
                "\(world.name(machine.index)) wrote "
                + "\(String(decoding: write, as: UTF8.self)) to a deleted table while a "
                + "new table of the same name was active"
        }
        return nil
    }

    /// A strongly consistent scan has shown these keys and no more; returns what is wrong with it.
    func scanned(_ shown: Set<[UInt8]>, since beginning: Beginning) -> String? {
        guard self.isSame(since: beginning), !beginning.keys.isSubset(of: shown) else { return nil }
        return "a scan of \(Churn.table) completed with \(shown.count) items, but "
            + "\(beginning.keys.count) were acknowledged before it"
    }
}
