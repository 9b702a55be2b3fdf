import GlobalReplication
import Primitives

/// The versions of global tables that other regions have confirmed.
///
/// The catalog's leader collects them during its term and keeps resending unconfirmed versions.
struct ConfirmedTableVersions {
    private struct Entry {
        var region: RegionID
        var version: VersionVector
    }

    private var entries: [TableID: [Entry]] = [:]
    /// The record versions that need no further work.
    private var reconciled: [TableID: UInt64] = [:]

    /// The tables of which anything is known.
    var tables: [TableID] { Array(self.entries.keys) + Array(self.reconciled.keys) }

    mutating func recordConfirmation(
        _ version: VersionVector,
        of table: TableID,
        in region: RegionID
    ) {
        self.reconciled[table] = nil
        self.entries[table, default: []].removeAll { $0.region == region }
        self.entries[table, default: []].append(Entry(region: region, version: version))
    }

    /// Returns the regions that have confirmed this version or a later one.
    func confirmingRegions(atLeast version: VersionVector, of table: TableID) -> [RegionID] {
        (self.entries[table] ?? []).filter { $0.version.dominates(version) }.map(\.region)
    }

    /// The regions that have confirmed this version and no later one.
    func confirmingRegions(exactly version: VersionVector, of table: TableID) -> [RegionID] {
        (self.entries[table] ?? [])
            .filter { $0.version.dominates(version) && version.dominates($0.version) }.map(\.region)
    }

    /// Skips the table until its record changes or another region confirms a version.
    mutating func markReconciled(_ table: TableRecord) { self.reconciled[table.id] = table.version }

    mutating func clearReconciled() { self.reconciled = [:] }

    func isReconciled(_ table: TableID, at version: UInt64) -> Bool {
        self.reconciled[table] == version
    }

    mutating func removeTable(_ table: TableID) {
        self.entries[table] = nil
        self.reconciled[table] = nil
    }
}
