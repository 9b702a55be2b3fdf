import Catalog
import DataModel
import DynamoAPI
import NodeCore
import PITRArchive
import PartitionStore
import Primitives

/// One archive, and what the supervisor and its jobs do about it: have it ordered, make copies,
/// drop what is old, and wait for moments.
final class KeptArchive {
    enum Stage { case wanted, unwanted, over }

    /// A copy that waits for the logs to bring its parts to one moment.
    private struct Unfinished {
        var copy: TableCopy
        var stores: [String: MemoryStore]
        var madeAt: Instant
    }

    /// A copy is given up after so long; an archive that may have gaps is copied anew.
    private static let patience: Nanoseconds = .seconds(5)

    let archive: TableArchive
    let table: KnownTable
    let source: Chronicle.Source
    let vault = MemoryVault()
    /// An order for an earlier archive may come late, and interrupt this one.
    let mayHaveGaps: Bool
    private(set) var stage = Stage.wanted
    /// Some order had no answer, and may still be on its way.
    private(set) var hasStrayOrders = false
    private let schema: KeySchema
    private unowned let errands: Errands
    private var isOrdering = false
    /// The next copy is to have what was written before this.
    private var copyWanted: WallTime?
    private var unfinished: Unfinished?
    /// Moments that somebody waits for; they are told nil of one that the vault will never give.
    private var wishes: [(moment: WallTime, since: Instant, tell: (Timeline?) -> Void)] = []

    init(
        _ archive: TableArchive,
        of record: TableRecord,
        in region: Int,
        mayHaveGaps: Bool,
        _ errands: Errands
    ) {
        let id = record.resourceID(in: errands.world.plan.regions[region].name)
        self.archive = archive
        self.table = KnownTable(name: record.name, id: id.text)
        self.source = Chronicle.Source(region: region, table: record.id)
        self.schema = record.schema
        self.mayHaveGaps = mayHaveGaps
        self.errands = errands
        self.copyWanted = errands.now
        errands.world.vault.archives[archive.id] = self.vault
    }

    var timeline: Timeline {
        guard let timeline = try? Timeline(self.vault) else {
            preconditionFailure("memory can be read")
        }
        return timeline
    }

    var name: String {
        "\(self.table.name) in \(self.errands.world.plan.regions[self.source.region].name)"
    }

    // MARK: What is wanted

    func copy() { self.copyWanted = self.copyWanted ?? self.errands.now }

    func switchOff() { if self.stage == .wanted { self.stage = .unwanted } }

    func wait(for moment: WallTime, _ tell: @escaping (Timeline?) -> Void) {
        self.wishes.append((moment, self.errands.world.now, tell))
    }

    var isWaitedFor: Bool { !self.wishes.isEmpty }

    /// What is still waited for, in words.
    var backlog: String? {
        guard self.stage != .over else { return nil }
        if self.stage == .unwanted { return "was not disabled" }
        if self.vault.kept.isEmpty { return "has no base snapshot" }
        return self.wishes.first.map { "does not reach a restore time: \($0.moment.nanoseconds)" }
    }

    /// Drops what is older than a span; returns what is wrong with what is left.
    func trim(keptFor: Nanoseconds) -> String? {
        let (before, now) = (self.timeline, self.errands.now)
        let expired = before.expiredCopies(Retention(keptFor: keptFor, bytesMax: .max), now: now)
        for copy in before.copies.prefix(expired) { self.vault.kept[copy.id] = nil }
        for file in self.timeline.expendableFiles { self.vault.files[file] = nil }
        guard let window = before.window else { return nil }
        let first = max(window.lowerBound, WallTime(nanoseconds: now.nanoseconds - keptFor))
        let left = self.timeline.window
        guard first <= window.upperBound,
            left?.contains(first) != true || left?.contains(window.upperBound) != true
        else { return nil }
        return "lost restore times within its retention period: those since \(first.nanoseconds)"
    }

    // MARK: Seeing to it

    /// Does what is next; asked some times a second.
    func tend() {
        let (world, region) = (self.errands.world, self.source.region)
        let isKnown = world.machines(in: region).contains {
            $0.process?.loop.report(onArchive: self.archive.id) != nil
        }
        if self.stage == .unwanted || self.stage == .wanted && !isKnown { self.order() }
        if self.stage == .wanted, self.unfinished == nil { self.makeCopy() }
        guard self.unfinished != nil || !self.wishes.isEmpty else { return }
        self.finishCopy()
        self.grantWishes()
        let moments = self.wishes.map(\.moment) + [self.unfinished?.copy.moment].compactMap { $0 }
        if let moment = moments.max() { world.urge(self.archive.id, in: region, to: moment) }
    }

    private func order() {
        guard !self.isOrdering else { return }
        self.isOrdering = true
        let archive = self.stage == .wanted ? self.archive : nil
        let order = DynamoAPI.Operation.table(.archive(.order(self.table, archive)))
        self.errands.ask(order, in: self.source.region) { result in
            self.isOrdering = false
            switch result {
            case nil: self.hasStrayOrders = true
            case .success: if archive == nil { self.stage = .over }
            case .failure(let error): if error.kind == .resourceNotFound { self.stage = .over }
            }
        }
    }

    private func makeCopy() {
        guard let start = self.copyWanted else { return }
        let world = self.errands.world
        let nodes = world.urge(self.archive.id, in: self.source.region, to: start)
        guard !nodes.isEmpty else { return }
        // Any node's word is taken, however old its copy of the catalog is.
        let wanted = self.errands.random.one(of: nodes).1.partitions
        let held = nodes.map { machine, report in
            wanted.filter { !machine.disk.isRotten && report.held[$0].map { $0 >= start } == true }
        }
        guard let chosen = TableCopy.sources(of: wanted, among: held) else { return }
        // Each node makes its checkpoint when it comes to it, or dies before.
        var stores: [String: MemoryStore] = [:]
        var left = chosen.count
        self.copyWanted = nil
        for machine in chosen.map({ nodes[$0].0 }) {
            self.errands.after(self.errands.random.below(.milliseconds(50))) {
                stores[self.errands.world.name(machine.index)] =
                    machine.isAlive ? machine.disk.items.checkpoint() : nil
                left -= 1
                if left == 0 { self.found(wanted, in: stores) }
            }
        }
    }

    private func found(_ partitions: [PartitionID], in stores: [String: MemoryStore]) {
        let copy = try? TableCopy(
            self.errands.random.next(),
            of: partitions,
            self.schema,
            archive: self.archive.id,
            in: stores.keys.sorted().map { ($0, stores[$0]!) }
        )
        guard let copy else { return self.copy() }
        self.unfinished = Unfinished(copy: copy, stores: stores, madeAt: self.errands.world.now)
    }

    private func finishCopy() {
        guard let unfinished = self.unfinished else { return }
        if self.timeline.reach(of: unfinished.copy) != nil {
            self.vault.keep(unfinished.copy, unfinished.stores)
            // The next one is to be newer in every part: older logs may be dropped now.
            if self.copyWanted != nil { self.copyWanted = self.errands.now }
            self.unfinished = nil
        } else if self.errands.world.now.since(unfinished.madeAt) > Self.patience {
            self.unfinished = nil
            self.copy()
        }
    }

    private func grantWishes() {
        let (timeline, wishes) = (self.timeline, self.wishes)
        self.wishes = []
        for wish in wishes {
            do throws(ArchiveError) {
                _ = try timeline.table(at: wish.moment)
                wish.tell(timeline)
            } catch .unreached where self.stage != .over {
                let isPassed = timeline.window.map { $0.upperBound >= wish.moment } == true
                guard !self.mayHaveGaps || !isPassed else {
                    wish.tell(nil)
                    continue
                }
                let isLate = self.errands.world.now.since(wish.since) > Self.patience
                if self.mayHaveGaps, isLate { self.copy() }
                self.wishes.append(wish)
            } catch {
                wish.tell(nil)
            }
        }
    }
}
