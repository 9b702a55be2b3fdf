import JSON
import Primitives

/// Brings the nodes of one region to archive the tables that they should, and no others.
///
/// It asks one question at a time, so that no answer is older than an order. Nothing of it is
/// saved: every order may be repeated.
struct ArchiveOrders: Sendable {
    /// What an answer has shown of an archive's table.
    enum Finding: Equatable {
        case described(UInt64, JSONValue)
        case deleted(UInt64)
        /// The table is there, and nodes do not archive it any more.
        case lost(UInt64)
        /// Nobody writes to this folder, and nobody wants it.
        case abandoned(UInt64)
    }

    private enum Errand {
        case list
        case order(UInt64, isContinuous: Bool)
        case describe(UInt64)
        case switchOff
    }

    /// What nodes are known to do with an archive that is wanted.
    private struct Standing {
        /// Whether it is continuous there; nil before it is ordered.
        var told: Bool?
        var orderAt = WallTime.zero
        /// Of an order that is not for now, as while a node runs an earlier version.
        var refusal: String?
        var version: JSONValue?
        var isDescriptionDue = false
        var missingSince: WallTime?
    }

    let region: String
    private var errand: Errand?
    private var standings: [UInt64: Standing] = [:]
    /// Entries of the last list that nobody wants.
    private var unwanted: [JSONValue] = []
    /// Folders that go once their archives are off.
    private var strays: [UInt64] = []
    /// Nodes may have archives of which nothing else is left.
    var isUnknown: Bool
    private var listAt = WallTime.zero
    private var pausedUntil = WallTime.zero
    /// Why the last question came to nothing.
    private(set) var trouble: String?

    init(region: String, isUnknown: Bool = false) {
        self.region = region
        self.isUnknown = isUnknown
    }

    func isInForce(_ record: ArchiveRecord) -> Bool {
        self.standings[record.id]?.told == record.isContinuous
    }

    func refusal(of id: UInt64) -> String? { self.standings[id]?.refusal }

    mutating func abandon(_ id: UInt64) {
        self.standings[id] = nil
        guard !self.strays.contains(id) else { return }
        self.strays.append(id)
        self.listAt = .zero
    }

    /// What to ask now, for the region's archives that have not ended.
    mutating func next(for wanted: [ArchiveRecord], at now: WallTime) -> NodeQuestion? {
        guard self.errand == nil, now >= self.pausedUntil else { return nil }
        for record in wanted {
            let standing = self.standings[record.id] ?? Standing()
            if standing.isDescriptionDue {
                self.errand = .describe(record.id)
                return NodeQuestion(describing: record.name, in: self.region)
            }
            guard !self.isInForce(record), now >= standing.orderAt else { continue }
            self.errand = .order(record.id, isContinuous: record.isContinuous)
            let body = record.table.only("TableName TableId").adding([
                "Archive": .integer(record.id), "IsContinuous": .bool(record.isContinuous),
            ])
            return NodeQuestion("OrderArchive", body, in: self.region)
        }
        while let entry = self.unwanted.popLast() {
            guard !wanted.contains(where: { $0.tableID == entry.text("TableId") }) else { continue }
            self.errand = .switchOff
            return NodeQuestion("OrderArchive", entry.only("TableName TableId"), in: self.region)
        }
        let isWatched = self.isUnknown || !wanted.isEmpty || !self.strays.isEmpty
        guard isWatched, now >= self.listAt else { return nil }
        self.errand = .list
        return NodeQuestion("ListArchives", [:], in: self.region)
    }

    mutating func hear(_ answer: JSONValue?, for wanted: [ArchiveRecord], at now: WallTime)
        -> [Finding]
    {
        guard let errand = self.errand.take() else { return [] }
        guard let answer, [nil, "ResourceNotFoundException"].contains(answer.errorName) else {
            self.trouble = answer?.errorText ?? "\(self.region) is not responding"
            self.pausedUntil = now.after(BackupLimits.pause)
            // What one table refuses must not hold up the others.
            if let answer, case .order(let id, _) = errand {
                self.doubt(id, at: now)
                let isFirm = answer.errorName == "ValidationException"
                self.standings[id]?.refusal = isFirm ? answer.errorText : nil
            }
            return []
        }
        self.trouble = nil
        switch errand {
        case .switchOff: return []
        case .list: return self.hear(list: answer.elements("Archives"), for: wanted, at: now)
        case .order(let id, let isContinuous):
            guard wanted.contains(where: { $0.id == id }) else { return [] }
            if answer.errorName == nil {
                self.standings[id, default: Standing()].told = isContinuous
                self.standings[id]?.refusal = nil
            } else {
                self.doubt(id, at: now)
            }
            return []
        case .describe(let id):
            self.standings[id]?.isDescriptionDue = false
            guard let record = wanted.first(where: { $0.id == id }) else { return [] }
            guard let table = answer["Table"], table.text("TableId") == record.tableID else {
                return [.deleted(id)]
            }
            guard table["TableStatus"] != "DELETING" else { return [] }
            let since = self.standings[id]?.missingSince ?? now
            let isLost = since.after(BackupLimits.lossPatience) <= now
            return [.described(id, table)] + (isLost ? [.lost(id)] : [])
        }
    }

    /// An order was refused: the table may be gone.
    private mutating func doubt(_ id: UInt64, at now: WallTime) {
        self.standings[id, default: Standing()].isDescriptionDue = true
        self.standings[id]?.orderAt = now.after(3 * BackupLimits.pause)
    }

    private mutating func hear(list: [JSONValue], for wanted: [ArchiveRecord], at now: WallTime)
        -> [Finding]
    {
        self.listAt = now.after(BackupLimits.pause)
        var listed: [UInt64: JSONValue] = [:]
        for entry in list {
            if let id = entry["Archive"]?.uint64 { listed[id] = entry }
        }
        for record in wanted {
            guard var standing = self.standings[record.id], standing.told != nil else { continue }
            if let entry = listed[record.id] {
                standing.told = entry["IsContinuous"] == true
                standing.isDescriptionDue = standing.version != entry["Version"]
                standing.version = entry["Version"]
                standing.missingSince = nil
            } else {
                standing.isDescriptionDue = true
                standing.missingSince = standing.missingSince ?? now
            }
            self.standings[record.id] = standing
        }
        let ids = Set(wanted.map(\.id))
        self.unwanted = list.filter { !ids.contains($0["Archive"]?.uint64 ?? 0) }
        self.isUnknown = !self.unwanted.isEmpty
        defer { self.strays.removeAll { listed[$0] == nil } }
        return self.strays.filter { listed[$0] == nil }.map { .abandoned($0) }
    }
}
