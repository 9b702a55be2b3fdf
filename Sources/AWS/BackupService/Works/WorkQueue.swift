import JSON
import Primitives

/// Every work, the oldest first, and what comes next for each.
///
/// ```
/// BeginLoad ──▶ waits for its turn ⇄ its job runs ──▶ ended ──if it failed──▶ EndLoad, abandoned
/// ```
///
/// Only restores and imports take the first step and the last. Each may be repeated, so after a
/// crash a work goes on from what was saved.
struct WorkQueue: Sendable {
    /// What is not saved of a work.
    private struct Pace {
        var isAsking = false
        var isRunning = false
        var isStopped = false
        var dueAt = WallTime.zero
        var failures = 0
        var progress: JSONValue?
    }

    private(set) var all: [Work]
    private var paces: [UInt64: Pace] = [:]
    /// Those that have ended since somebody asked.
    private var ended: [Work] = []

    init(_ works: [Work]) { self.all = works }

    subscript(id: UInt64) -> Work? { self.all.first { $0.id == id } }

    var open: [Work] { self.all.filter { !$0.isEnded } }

    func of(_ kind: Work.Kind, in region: String) -> [Work] {
        self.all.filter { $0.kind == kind && $0.region == region }
    }

    func isRunning(_ id: UInt64) -> Bool { self.paces[id]?.isRunning == true }

    func progress(of id: UInt64) -> JSONValue? { self.paces[id]?.progress }

    /// The archives of which backups are being copied.
    var copied: Set<UInt64> {
        Set(self.open.filter { $0.kind == .backup && self.isRunning($0.id) }.compactMap(\.archive))
    }

    mutating func takeEnded() -> [Work] {
        defer { self.ended = [] }
        return self.ended
    }

    private mutating func change(_ id: UInt64, _ body: (inout Work) -> Void) {
        guard let place = self.all.firstIndex(where: { $0.id == id }) else { return }
        body(&self.all[place])
    }

    /// Whoever adds one that makes a table asks the nodes for it, and says what came of that.
    mutating func add(_ work: Work) {
        self.all.append(work)
        self.paces[work.id] = Pace(isAsking: work.isOpening)
    }

    /// The nodes have refused its table: it has never begun.
    mutating func withdraw(_ id: UInt64) {
        self.all.removeAll { $0.id == id }
        self.paces[id] = nil
    }

    mutating func cancel(_ id: UInt64) { self.change(id) { $0.isCancelled = true } }

    mutating func hear(progress: JSONValue, of id: UInt64) { self.paces[id]?.progress = progress }

    private mutating func end(_ id: UInt64, _ line: JSONValue, at now: WallTime) {
        self.change(id) { work in
            (work.endedAt, work.result) = (now, line["result"])
            work.failure = line["failure"]?.only("code message")
            work.isAbandoning = work.failure != nil && work.creation != nil && work.tableID != nil
            // A cancellation that came too late has changed nothing.
            if work.reason == nil { work.isCancelled = false }
        }
        self.paces[id]?.dueAt = .zero
        if let work = self[id] { self.ended.append(work) }
    }

    private mutating func fail(_ id: UInt64, _ code: String, _ message: String, at now: WallTime) {
        self.end(id, ["failure": ["code": .string(code), "message": .string(message)]], at: now)
    }

    // MARK: Chores

    mutating func advance(
        to now: WallTime,
        _ archives: ArchiveKeeper,
        _ settings: BackupSettings,
        into chores: inout [Chore]
    ) {
        var running = self.open.filter { self.isRunning($0.id) }
        for work in self.all where !work.isEnded || work.isAbandoning {
            var pace = self.paces[work.id] ?? Pace()
            self.paces[work.id] = pace
            guard !pace.isAsking, !pace.isRunning else {
                guard work.isCancelled, pace.isRunning, !pace.isStopped else { continue }
                self.paces[work.id]?.isStopped = true
                chores.append(.stop(.work(work.id)))
                continue
            }
            guard !self.giveUp(work, archives, settings, at: now), now >= pace.dueAt else {
                continue
            }
            if let question = Self.question(for: work) {
                pace.isAsking = true
                chores.append(.ask(.work(work.id), question))
            } else if Self.hasTurn(work, beside: running, archives),
                work.kind == .backup || settings.hasDelayPassed(since: work.startedAt, at: now)
            {
                running.append(work)
                pace.isRunning = true
                self.change(work.id) { $0.attempts += 1 }
                chores.append(.run(.work(work.id), Self.order(of: work, archives, settings)))
            }
            self.paces[work.id] = pace
        }
        self.forget(at: now)
    }

    /// Ends a work that cannot go on.
    private mutating func giveUp(
        _ work: Work,
        _ archives: ArchiveKeeper,
        _ settings: BackupSettings,
        at now: WallTime
    ) -> Bool {
        let isOfDeleted = work.order["isOfDeleted"] == true
        if !settings.regions.contains(work.region), !isOfDeleted {
            let message = "\(work.region) has left the cluster"
            if !work.isEnded { self.fail(work.id, "RegionGone", message, at: now) }
            self.change(work.id) { $0.isAbandoning = false }
        } else if work.isEnded {
            return false
        } else if work.isCancelled {
            self.fail(work.id, "RequestCancelled", "The request was cancelled", at: now)
        } else if let id = work.archive,
            archives[id].map({ $0.isEnded && work.kind == .backup && !isOfDeleted }) ?? true
        {
            self.fail(work.id, "TableNotFoundException", "Table not found: \(work.table)", at: now)
        } else if work.kind == .backup, let text = work.archive.flatMap(archives.refusal) {
            self.fail(work.id, "ValidationException", text, at: now)
        } else {
            return false
        }
        return true
    }

    static func question(for work: Work) -> NodeQuestion? {
        if work.isOpening, let body = work.creation {
            return NodeQuestion("BeginLoad", body, in: work.region)
        }
        guard work.isAbandoning else { return nil }
        let body: JSONValue = [
            "TableName": .string(work.table), "TableId": .text(work.tableID), "IsAbandoned": true,
        ]
        return NodeQuestion("EndLoad", body, in: work.region)
    }

    private static func hasTurn(_ work: Work, beside running: [Work], _ archives: ArchiveKeeper)
        -> Bool
    {
        let alike = running.filter { ($0.kind == .backup) == (work.kind == .backup) }
        guard alike.count < BackupLimits.jobsMax else { return false }
        guard let record = work.archive.flatMap({ archives[$0] }) else { return true }
        guard work.kind == .backup else { return archives.job(of: record.id) != .prune }
        return archives.job(of: record.id) == nil && !alike.contains { $0.archive == record.id }
            && (record.isEnded || archives.isInForce(record))
    }

    private static func order(of work: Work, _ archives: ArchiveKeeper, _ settings: BackupSettings)
        -> JSONValue
    {
        var order = work.order
        let record = work.archive.flatMap { archives[$0] }
        if work.kind == .backup, let record {
            order["into"] = .string(settings.folder(backup: work.id, in: work.region))
            return record.order("copy", settings).adding(order)
        }
        order["kind"] = .string(work.kind.rawValue)
        if work.kind != .export {
            order["target"] = [
                "region": .string(work.region), "table": .string(work.table),
                "tableId": .text(work.tableID),
            ]
        }
        guard var source = order["source"] else { return order }
        let region = source.text("region")
        if let record {
            source["folder"] = .string(settings.folder(archive: record.id, in: region))
            source["archive"] = .integer(record.id)
        } else if let backup = work.backup {
            source["folder"] = .string(settings.folder(backup: backup, in: region))
        }
        order["source"] = source
        return order
    }

    /// Takes the answer to a work's question, or the last line of its job.
    mutating func finish(_ id: UInt64, _ answer: JSONValue?, at now: WallTime) {
        guard let work = self[id], let pace = self.paces[id] else { return }
        self.paces[id]?.isAsking = false
        self.paces[id]?.isRunning = false
        if pace.isRunning { return self.finish(job: work, answer, pace, at: now) }
        guard pace.isAsking else { return }
        guard let answer, answer.errorName != "ThrottlingException" else {
            self.paces[id]?.dueAt = now.after(BackupLimits.pause)
            return
        }
        if work.isAbandoning {
            self.change(id) { $0.isAbandoning = false }
        } else if let table = answer["TableDescription"]?["TableId"]?.string {
            self.change(id) { $0.tableID = table }
        } else {
            self.fail(id, answer.errorName ?? "InternalServerError", answer.errorText, at: now)
        }
    }

    private mutating func finish(job work: Work, _ line: JSONValue?, _ pace: Pace, at now: WallTime)
    {
        let silence: JSONValue = [
            "code": "InternalServerError", "message": "its job exited without a result",
            "isPassing": true,
        ]
        let line = line ?? ["failure": silence]
        // A bulk put that is run again meets its own writes with its conditions.
        let failuresMax = work.kind == .bulk ? 2 : BackupLimits.failuresMax
        let isPassing = line["failure"]?["isPassing"] == true
        // The archive is all that is left of a deleted table, and goes when this work ends.
        let isIrreplaceable =
            work.order["isOfDeleted"] == true
            && now < work.startedAt.after(BackupLimits.systemBackupLife)
        let isFileError = line["failure"]?["code"] == "FileError"
        let isRepeated =
            isIrreplaceable
            ? isPassing || isFileError : isPassing && pace.failures + 1 < failuresMax
        guard isRepeated else {
            return self.end(work.id, line, at: now)
        }
        self.paces[work.id]?.failures += 1
        self.paces[work.id]?.dueAt = now.after(BackupLimits.pause << UInt64(min(pace.failures, 6)))
    }

    private mutating func forget(at now: WallTime) {
        var counts: [Work.Kind: Int] = [:]
        for work in self.all.reversed() where work.isEnded && !work.isAbandoning {
            counts[work.kind, default: 0] += 1
            let isOld = work.startedAt.after(BackupLimits.workLife) <= now
            if isOld || counts[work.kind, default: 0] > BackupLimits.endedWorksMax {
                self.withdraw(work.id)
            }
        }
    }
}
