import Catalog
import DataModel
import DynamoAPI
import NodeCore
import PITRArchive
import Primitives

/// Whoever keeps backups: has tables archived and copied, reads moments and restores them.
///
/// What is read goes to a ``VaultJudge``. Once everything is healed every restore has to end, and
/// every archive to reach from its oldest copy to now.
final class Archivist {
    /// A table's name in a region.
    private struct Place: Equatable {
        var table: String
        var region: Int
    }

    private static let period: Nanoseconds = .milliseconds(100)
    /// Each is a table more for the rest of the run.
    private static let drawnRestoresMax = 4

    let errands: Errands
    var judge: VaultJudge
    private let plan: BackupPlan
    private let forms: RequestForms
    private let places: [Place]
    private let fail: (String) -> Void
    /// By place: the latest.
    private var archives: [KeptArchive?]
    private var archiveCount: UInt64 = 0
    private var planned: [Restore?]
    private var drawn: [Restore] = []
    private var isResting = false

    init(
        _ plan: BackupPlan,
        _ scenario: Scenario,
        _ clients: Clients,
        _ bank: Bank?,
        fail: @escaping (String) -> Void
    ) {
        let regions = scenario.plan.regions.indices
        // The clients' table comes first, by the ranks of its regions.
        var places = regions.map { Place(table: RequestForms.table, region: $0) }
        if let region = scenario.bank?.region {
            places += Bank.tables.map { Place(table: $0, region: region) }
        }
        if scenario.churn != nil { places += regions.map { Place(table: Churn.table, region: $0) } }
        self.errands = Errands(clients, seed: plan.seed)
        self.judge = VaultJudge(bank, seed: ~plan.seed)
        self.judge.chronicle.isStrong = scenario.strong != nil
        self.plan = plan
        self.forms = clients.forms
        self.places = places
        self.fail = fail
        self.archives = places.map { _ in nil }
        self.planned = plan.restores.map { _ in nil }
        clients.world.vault.appendTime = plan.appendTime
    }

    private var restores: [Restore] { self.planned.compactMap { $0 } + self.drawn }
    var reports: [RestoreReport] { self.restores.map(\.report) }

    // MARK: Phases

    /// Has those archived that are to be so before clients begin.
    func open() {
        for region in self.plan.continuousIn { self.switchOn(region, isContinuous: true) }
        self.tend()
    }

    var isOpen: Bool { self.archives.allSatisfy { $0?.backlog == nil } }

    func start() {
        self.errands.world.vault.failedPercent = self.plan.failedPercent
        for (number, restore) in self.plan.restores.enumerated() {
            let moment = WallTime(nanoseconds: self.errands.now.nanoseconds + restore.to)
            self.errands.after(restore.at) { [unowned self] in
                guard let kept = self.archives[restore.region] else { return }
                self.planned[number] =
                    self.restore(kept, to: moment, as: "planned-\(number)", in: restore.into)
            }
        }
        self.planOperation()
    }

    func rest() {
        self.isResting = true
        self.errands.world.vault.failedPercent = 0
    }

    /// Everything is healed: the vault is to come up to now.
    func close() {
        for case let kept? in self.archives { self.read(kept, at: self.errands.now) }
    }

    /// What is not yet as it should be after that.
    var backlog: String? {
        for case let kept? in self.archives where kept.stage != .over {
            if let text = kept.backlog { return "an archive \(text); \(kept.name)" }
            let timeline = kept.timeline
            guard kept.mayHaveGaps || timeline.window?.lowerBound == timeline.copies.first?.moment
            else { return "an archive has a gap: \(kept.name)" }
        }
        return self.restores.lazy.compactMap(\.fault).first
    }

    private func tend() {
        for case let kept? in self.archives { kept.tend() }
        if let text = self.restores.lazy.compactMap(\.refusal).first { self.fail(text) }
        self.errands.after(Self.period) { [unowned self] in self.tend() }
    }

    // MARK: Operators

    private func planOperation() {
        guard let pause = self.plan.pause else { return }
        self.errands.after(1 + self.errands.random.below(2 * pause)) { [unowned self] in
            guard !self.isResting else { return }
            self.operate(on: self.errands.random.number(below: self.places.count))
            self.planOperation()
        }
    }

    private func operate(on place: Int) {
        guard let kept = self.archives[place], kept.stage != .over else {
            // The last that there is of a table that was deleted, or is archived no more.
            if let kept = self.archives[place], let window = kept.timeline.window {
                self.take(kept, kept.timeline, at: window.upperBound)
            }
            for other in self.partners(of: place)
            where self.archives[other]?.stage ?? .over == .over {
                self.switchOn(other, isContinuous: self.errands.random.chance(3, outOf: 4))
            }
            return
        }
        // A moment that is never reached must not be forgotten with its archive or its copy.
        let isNeeded = kept.isWaitedFor || self.plan.restores.contains { $0.region == place }
        switch self.errands.random.number(below: 20) {
        case 0 where !isNeeded: kept.switchOff()
        case 1...3: kept.copy()
        case 4...5 where !isNeeded:
            let span = 1 + self.errands.random.below(.seconds(8))
            if let text = kept.trim(keptFor: span) { self.fail("an archive \(text); \(kept.name)") }
        case 6...9
        where kept.table.name == RequestForms.table && self.drawn.count < Self.drawnRestoresMax:
            let region = self.errands.random.number(below: self.errands.world.plan.regions.count)
            let name = "restored-\(self.drawn.count)"
            self.drawn.append(self.restore(kept, to: self.moment(of: kept), as: name, in: region))
        default:
            for _ in 0..<4 {
                let moment = self.moment(of: kept)
                for other in self.partners(of: place) {
                    if let kept = self.archives[other] { self.read(kept, at: moment) }
                }
            }
        }
    }

    /// The tables of a bank are of use only together.
    private func partners(of place: Int) -> [Int] {
        let bank = self.places.indices.filter { Bank.tables.contains(self.places[$0].table) }
        return bank.contains(place) ? bank : [place]
    }

    private func switchOn(_ number: Int, isContinuous: Bool) {
        let place = self.places[number]
        let known = self.errands.world.machines(in: place.region).lazy.compactMap {
            $0.process?.loop.node.table(named: place.table)
        }
        guard let record = known.first else { return }
        let former = self.archives[number]
        // Whoever still waits for it is told.
        former?.tend()
        self.archiveCount += 1
        self.archives[number] = KeptArchive(
            TableArchive(id: self.archiveCount, isContinuous: isContinuous),
            of: record,
            in: place.region,
            mayHaveGaps: former.map { $0.mayHaveGaps || $0.hasStrayOrders } ?? false,
            self.errands
        )
    }

    // MARK: Moments

    /// Now, any time, one that was read before, or just before something changed.
    private func moment(of kept: KeptArchive) -> WallTime {
        let now = self.errands.now.nanoseconds
        let first = min(now, kept.timeline.copies.first?.moment.nanoseconds ?? now)
        let moment: UInt64? =
            switch self.errands.random.number(below: 8) {
            case 0: now
            case 1: first + self.errands.random.below(now - first + 1)
            case 2: self.judge.formerMoment(of: kept.source)
            default:
                self.judge.chronicle.change(of: kept.source, &self.errands.random).map {
                    $0
                        - self.errands.random.below(
                            1 << (10 + self.errands.random.number(below: 18))
                        )
                }
            }
        return WallTime(nanoseconds: min(now, max(first, moment ?? now)))
    }

    private func read(
        _ kept: KeptArchive,
        at moment: WallTime,
        then done: @escaping ([Item]?) -> Void = { _ in }
    ) {
        kept.wait(for: moment) { [unowned self, unowned kept] timeline in
            done(timeline.map { self.take(kept, $0, at: moment) })
        }
    }

    @discardableResult
    private func take(_ kept: KeptArchive, _ timeline: Timeline, at moment: WallTime) -> [Item] {
        let (items, fault) = self.judge.read(kept, timeline, at: moment)
        if let fault { self.fail(fault) }
        return items
    }

    private func restore(
        _ kept: KeptArchive,
        to moment: WallTime,
        as name: String,
        in region: Int
    ) -> Restore {
        let isCalm = self.plan.pause == nil
        let restore = Restore(name, in: region, self.forms, isCalm: isCalm, self.errands)
        self.read(kept, at: moment, then: restore.begin)
        return restore
    }
}
