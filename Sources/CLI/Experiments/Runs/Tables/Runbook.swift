import CommandKit
import EventLoop
import ExperimentMetrics
import JSON
import Primitives
import Simulation
import TemporaryClusters

/// Takes the steps of a run that work on tables, and keeps what they took and found.
@MainLoop final class Runbook {
    private let cluster: RunCluster
    private let loop: EventLoop
    /// Where a program reads which tables to use.
    private let file: String
    private let scale: TimeScale
    private(set) var findings = Findings()
    /// Hears of the tables to use: the first is read, all are written.
    var onUse: ([String]) -> Void = { _ in }
    /// Steps under way are given up.
    var isStopped = false
    /// Those that were done, in their order.
    private var done: [TableStep] = []
    /// When the first bad write was about to be made.
    private var spoiltAt: Nanoseconds?
    /// When each restored table was asked for.
    private var restores: [String: Nanoseconds] = [:]

    /// Names the file for programs.
    static let variable = "ATOLL_TABLES_FILE"

    init(_ cluster: RunCluster, file: String, _ scale: TimeScale, on loop: EventLoop) {
        self.scale = scale
        self.cluster = cluster
        self.file = file
        self.loop = loop
    }

    /// `origin` is the clock at the first request.
    ///
    /// - Returns: what came of it, for people.
    func take(_ step: TableStep, origin: Nanoseconds) async throws(ClusterError) -> String {
        let work = TableWork(self.cluster, in: step.region, on: self.loop) { self.isStopped }
        let start = self.loop.now
        let outcome: String
        switch step.action {
        case .backUp:
            try await work.backUp(step.table)
            outcome = "PITR enabled"
        case .spoil:
            self.spoiltAt = self.spoiltAt ?? start
            let count = try await work.spoil(step.table, naming: "\(Findings.badWrite)\(start)-")
            outcome = "\(Figures.count(count, "item")) corrupted"
        case .restore(let name, let moment):
            try await work.restore(step.table, as: name, to: try self.time(moment, origin: origin))
            self.restores[name] = start
            self.findings.note(.restore, self.loop.now - start)
            outcome = "\(name) is active in \(step.region)"
        case .replicate:
            let regions = try await work.replicate(step.table)
            if let asked = self.restores[step.table], !regions.isEmpty {
                self.findings.note(.globalAgain, self.loop.now - asked)
            }
            outcome = "\(Figures.count(regions.count, "replica")) added"
        case .disassociate:
            self.findings.note(.disassociation, try await work.disassociate(step.table))
            outcome = "\(step.table) is a single-Region table in \(step.region)"
        case .use(let other):
            try self.use([step.table] + (other.map { [$0] } ?? []))
            outcome = "clients read \(step.table), and write \(other == nil ? "it" : "both")"
        case .copy(let other):
            outcome = "\(Figures.count(try await work.copy(step.table, to: other), "item")) copied"
        case .compare(let other):
            let (items, different) = try await work.compare(step.table, with: other)
            self.findings.note(.differ, UInt64(different))
            outcome = "\(different) of \(Figures.count(items, "item")) differ"
        case .watch(let rule):
            let regions = self.cluster.state.regions.map(\.name)
            let watch = RuleWatch(rule, table: step.table, in: step.region, of: regions, self.scale)
            let end = await watch.run(in: self.cluster, on: self.loop) { self.isStopped }
            outcome = try self.findings.note(end, self.scale)
        }
        self.done.append(step)
        self.findings.move = self.move
        return outcome
    }

    private func time(_ moment: TableStep.Moment, origin: Nanoseconds) throws(ClusterError)
        -> WallTime?
    {
        let time: Nanoseconds?
        switch moment {
        case .latest: return nil
        case .time(let span): time = origin + span
        case .beforeSpoil: time = self.spoiltAt
        }
        let (now, wall) = (self.loop.now, TimeText.now)
        guard let time, time <= now else {
            throw ClusterError("the restore time is in the future", hint: "")
        }
        return WallTime(nanoseconds: wall - (now - time))
    }

    // MARK: What clients use

    /// Also before the first step, so that a program always finds the file.
    func use(_ tables: [String]) throws(ClusterError) {
        do throws(FileError) {
            try Files.write(Array(tables.map { $0 + "\n" }.joined().utf8), to: self.file)
        } catch {
            throw ClusterError(error.description, hint: "Check free disk space: df -h .")
        }
        if !tables.isEmpty { self.onUse(tables) }
    }

    /// Where clients were sent last, and all tables that steps have tied to that one.
    private var move: Findings.Move? {
        guard let table = self.done.last(where: \.isUse)?.table else { return nil }
        var tied: Set<String> = [table]
        var count = 0
        while tied.count > count {
            count = tied.count
            for step in self.done {
                let pair = [step.table, step.other ?? step.table]
                if !tied.isDisjoint(with: pair) { tied.formUnion(pair) }
            }
        }
        return Findings.Move(to: table, from: tied.subtracting([table]))
    }

    /// Reads the table that clients use, once they have ended and regions agree.
    ///
    /// Where nobody was sent anywhere, that is the one that was spoilt. What cannot be read stays
    /// unknown.
    func inspect() async {
        let last = self.done.last(where: \.isUse) ?? self.done.last { $0.action == .spoil }
        guard let table = last?.table, !self.isStopped else { return }
        // Some step has met it there.
        let home = self.done.first { !$0.isUse && [$0.table, $0.other].contains(table) } ?? last
        let work = TableWork(self.cluster, in: home?.region ?? "", on: self.loop) { self.isStopped }
        guard let items = try? await work.scan(table) else { return }
        let names = items.compactMap { $0["w"]?["S"]?.string }
        self.findings.move?.held = Set(names)
        guard self.spoiltAt != nil else { return }
        self.findings.note(.spoilt, UInt64(names.count { $0.hasPrefix(Findings.badWrite) }))
    }
}
