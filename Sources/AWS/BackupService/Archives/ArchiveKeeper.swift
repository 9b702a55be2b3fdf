import JSON
import Primitives

/// The archives of all regions: which there are to be, and the jobs that look after them.
///
/// A table has one that has not ended, at most. It is there while recovery is on or a work needs
/// it. One job at a time writes to it, and none drops anything while a work needs it.
struct ArchiveKeeper: Sendable {
    enum Job {
        /// The copy with which a window begins.
        case begin
        /// Only finds out what there is.
        case look
        /// Also makes copies, and drops what is too old or too much.
        case prune
    }

    private struct Care {
        var job: (kind: Job, beganAt: WallTime)?
        var isStopped = false
        /// When the last job that has ended began.
        var surveyedAt = WallTime.zero
        var lookWantedAt = WallTime.zero
        var dueAt = WallTime.zero
        var failures: UInt64 = 0
        var trouble: String?
    }

    private(set) var records: [ArchiveRecord]
    private var cares: [UInt64: Care] = [:]
    private var orders: [String: ArchiveOrders] = [:]

    /// Of `unknown` regions an earlier host may have left archives switched on.
    init(_ records: [ArchiveRecord], unknown: [String]) {
        self.records = records
        for region in unknown {
            self.orders[region] = ArchiveOrders(region: region, isUnknown: true)
        }
    }

    subscript(id: UInt64) -> ArchiveRecord? { self.records.first { $0.id == id } }

    func live(in region: String) -> [ArchiveRecord] {
        self.records.filter { $0.region == region && !$0.isEnded }
    }

    func live(of table: JSONValue, in region: String) -> ArchiveRecord? {
        self.live(in: region).first { $0.tableID == table.text("TableId") }
    }

    func job(of id: UInt64) -> Job? { self.cares[id]?.job?.kind }

    func isInForce(_ record: ArchiveRecord) -> Bool {
        self.orders[record.region]?.isInForce(record) == true
    }

    /// Why nodes will not have it, if they have said so.
    func refusal(of id: UInt64) -> String? {
        self[id].flatMap { self.orders[$0.region]?.refusal(of: id) }
    }

    func trouble(of record: ArchiveRecord) -> String? {
        self.orders[record.region]?.trouble ?? self.cares[record.id]?.trouble
            ?? record.survey["trouble"]?.string
    }

    private mutating func change(_ id: UInt64, _ body: (inout ArchiveRecord) -> Void) {
        guard let place = self.records.firstIndex(where: { $0.id == id }) else { return }
        body(&self.records[place])
    }

    // MARK: What is wanted

    /// The archive of a table; a new one, with this id, if it has none.
    mutating func open(for table: JSONValue, in region: String, or id: UInt64) -> UInt64 {
        if let known = self.live(of: table, in: region) { return known.id }
        self.records.append(ArchiveRecord(id: id, region: region, table: table))
        return id
    }

    /// Switches recovery on, or off without days.
    mutating func keep(_ id: UInt64, days: UInt64?, at now: WallTime) {
        self.change(id) { record in
            // More days bring back nothing that fewer have given up.
            record.since = days == nil ? nil : record.window(at: now)?.lowerBound ?? record.since
            record.days = days
        }
        if self[id]?.since == nil { self.cares[id]?.dueAt = .zero }
    }

    mutating func end(_ id: UInt64) {
        self.change(id) { ($0.isEnded, $0.days, $0.since) = (true, nil, nil) }
    }

    /// Whether a job that began at this time or later has ended; if not, one is wanted.
    mutating func survey(_ id: UInt64, since time: WallTime) -> Bool {
        var care = self.cares[id] ?? Care()
        care.lookWantedAt = max(care.lookWantedAt, time)
        self.cares[id] = care
        return care.surveyedAt >= time
    }

    /// Continues an archive that the index had lost, unless its table has another one.
    mutating func adopt(_ record: ArchiveRecord) -> Bool {
        guard record.isContinuous, !record.isEnded,
            self.live(of: record.table, in: record.region) == nil
        else { return false }
        self.records.append(record)
        return true
    }

    /// Lists a region's archives again, and switches off those that have no record.
    mutating func recheck(_ region: String) {
        self.orders[region, default: ArchiveOrders(region: region)].isUnknown = true
    }

    /// Deletes the folder of a discarded archive once the nodes have stopped writing to it.
    mutating func found(_ id: UInt64, in region: String) {
        guard self[id] == nil else { return }
        self.orders[region, default: ArchiveOrders(region: region)].abandon(id)
    }

    // MARK: Chores

    /// `needed` by works that have not ended, `copied` by those that run now.
    mutating func advance(
        to now: WallTime,
        needed: Set<UInt64>,
        copied: Set<UInt64>,
        _ settings: BackupSettings,
        into chores: inout [Chore]
    ) {
        for record in self.records
        where !record.isContinuous && !needed.contains(record.id) && self.job(of: record.id) == nil
        {
            self.records.removeAll { $0.id == record.id }
            self.cares[record.id] = nil
            let folder = settings.folder(archive: record.id, in: record.region)
            if settings.regions.contains(record.region) {
                chores.append(.record(Backups.discarded, folder: folder))
                self.found(record.id, in: record.region)
            } else {
                // No node is left to say that it writes there no more.
                chores.append(.remove(folder))
            }
        }
        for region in settings.regions {
            let wanted = self.live(in: region)
            let question = self.orders[region, default: ArchiveOrders(region: region)]
                .next(for: wanted, at: now)
            if let question { chores.append(.ask(.region(region), question)) }
        }
        self.stopPruning(into: &chores)
        // Pruning may take long, and must not keep clients waiting: it is counted apart.
        var running = self.cares.values.compactMap { $0.job.map { $0.kind == .prune } }
        var due: [(record: ArchiveRecord, job: Job, since: WallTime)] = []
        for record in self.records where record.isContinuous && !copied.contains(record.id) {
            guard let job = self.dueJob(of: record, isNeeded: needed.contains(record.id), at: now)
            else { continue }
            due.append((record, job, self.cares[record.id]?.dueAt ?? .zero))
        }
        // When a round of all takes longer than the interval, the last must have their turn too.
        for (record, job, _) in due.sorted(by: { $0.since < $1.since })
        where running.count(where: { $0 == (job == .prune) }) < BackupLimits.jobsMax {
            running.append(job == .prune)
            self.cares[record.id, default: Care()].job = (job, now)
            var order = record.order(job == .begin ? "copy" : "tend", settings)
            if job == .prune, let days = record.days {
                order["keptFor"] = .integer(days * BackupLimits.day)
                order["bytesMax"] = .integer(settings.bytesMax)
            }
            chores.append(.run(.archive(record.id), order))
        }
    }

    /// In a region that is down it would wait for a copy, and keep a restore from the vault.
    private mutating func stopPruning(into chores: inout [Chore]) {
        for record in self.records
        where self.job(of: record.id) == .prune && self.orders[record.region]?.trouble != nil {
            guard self.cares[record.id]?.isStopped == false else { continue }
            self.cares[record.id]?.isStopped = true
            chores.append(.stop(.archive(record.id)))
        }
    }

    private func dueJob(of record: ArchiveRecord, isNeeded: Bool, at now: WallTime) -> Job? {
        let care = self.cares[record.id] ?? Care()
        guard care.job == nil else { return nil }
        let isHeard = self.isInForce(record) && self.orders[record.region]?.trouble == nil
        let isDue = now >= care.dueAt && isHeard
        guard record.since != nil else { return isDue ? .begin : nil }
        if isDue, !isNeeded { return .prune }
        return care.lookWantedAt > care.surveyedAt ? .look : nil
    }

    /// Takes the last line of an archive's job; returns what there is to tell.
    mutating func finish(_ id: UInt64, _ line: JSONValue?, at now: WallTime) -> String? {
        guard var care = self.cares[id], let job = care.job.take(), let record = self[id] else {
            return nil
        }
        defer { self.cares[id] = care }
        // Recovery was switched off meanwhile: a new window does not wait for the old one's pace.
        defer { if job.kind == .prune, record.since == nil { care.dueAt = .zero } }
        guard !care.isStopped else {
            care.isStopped = false
            return nil
        }
        care.surveyedAt = job.beganAt
        guard let result = line?["result"], line?["failure"] == nil else {
            care.failures += 1
            care.trouble = line?["failure"]?.text("message") ?? "its job exited without a result"
            let pause = min(BackupLimits.pause << min(care.failures, 10), BackupLimits.tendInterval)
            if job.kind != .look { care.dueAt = now.after(pause) }
            guard care.failures == 1, record.isContinuous else { return nil }
            return "continuous backups of \(record.name) in \(record.region): \(care.trouble ?? "")"
        }
        (care.failures, care.trouble) = (0, nil)
        if job.kind != .look { care.dueAt = now.after(BackupLimits.tendInterval) }
        // Behind a gap the window begins with the next copy.
        if job.kind == .look, result["limitedBy"] == "gap", record.survey["limitedBy"] != "gap" {
            care.dueAt = now
        }
        self.change(id) { record in
            guard job.kind == .begin else { return record.survey = result }
            let moment = result["moment"] ?? .null
            record.since = record.isContinuous ? moment.time : nil
            record.survey = ["earliest": moment, "latest": moment]
        }
        return nil
    }

    /// Takes the answer to a region's question; returns what others must act on.
    mutating func hear(_ answer: JSONValue?, in region: String, at now: WallTime)
        -> [ArchiveOrders.Finding]
    {
        let wanted = self.live(in: region)
        let findings = self.orders[region]?.hear(answer, for: wanted, at: now) ?? []
        for case .described(let id, let table) in findings { self.change(id) { $0.table = table } }
        return findings
    }
}
