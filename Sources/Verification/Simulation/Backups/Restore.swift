import Catalog
import DataModel
import DynamoAPI
import JSON
import NodeCore
import PartitionStore
import Primitives

/// A job that fills a new table with what the vault gave, and what that table must be in the end.
///
/// Now and then the job dies and begins again. Once the table serves a client changes an item, and
/// then a request of the load arrives that nobody waits for any more.
final class Restore {
    private(set) var report: RestoreReport
    /// The load was refused.
    private(set) var refusal: String?
    private(set) var isOver = false
    private let name: String
    private let region: Int
    private let forms: RequestForms
    private unowned let errands: Errands
    /// The job never dies, and sends as much at a time as a real one.
    private let isCalm: Bool
    /// In the order of their keys.
    private var items: [Item] = []
    private var table = KnownTable(name: "", id: "")

    init(_ name: String, in region: Int, _ forms: RequestForms, isCalm: Bool, _ errands: Errands) {
        self.report = RestoreReport(began: errands.world.now)
        self.name = name
        self.region = region
        self.forms = forms
        self.isCalm = isCalm
        self.errands = errands
    }

    // MARK: Loading

    /// With nil there is nothing to restore: the vault does not have the moment.
    func begin(with items: [Item]?) {
        guard let items else {
            self.isOver = true
            return
        }
        self.items = items
        self.report.items = items.count
        let plan = self.forms.plan
        var request = CreateTableRequest(onDemand: self.name, schema: plan.schema)
        request.locals = plan.indexes.filter(\.kind.isLocal).map(\.definition)
        request.globals = self.globals.map { IndexRecord(definition: $0.definition) }
        let load = TableLoad(job: self.name, restore: nil)
        self.insist(.table(.archive(.beginLoad(request, load)))) { response in
            guard case .tableChanged(let table) = response else { return }
            self.table = KnownTable(name: self.name, id: table.id.text)
            self.send(from: 0, placing: nil)
        }
    }

    /// One of each name that the old table has ever had.
    private var globals: [TablePlan.Index] {
        IndexKind.allCases.compactMap { kind in
            kind.isLocal ? nil : self.forms.plan.indexes.first { $0.kind == kind }
        }
    }

    private func send(from first: Int, placing: UInt64?) {
        guard first < self.items.count else { return self.end(placing) }
        let most =
            self.isCalm ? 1_000 : 1 + self.errands.random.number(below: 4 + self.items.count / 2)
        let request = LoadItemsRequest(self.table, Array(self.items[first...].prefix(most)))
        self.insist(.load(request)) { response in
            guard case .written(let body) = response, let answer = try? JSONValue(parsing: body),
                let taken = answer["Taken"]?.int, let present = answer["Placing"]?.uint64
            else { return }
            let dies = !self.isCalm && self.errands.random.chance(1, outOf: 20)
            guard placing ?? present == present, !dies else {
                return self.send(from: 0, placing: nil)
            }
            self.send(from: first + taken, placing: present)
        }
    }

    private func end(_ placing: UInt64?) {
        let order = ArchiveOperation.endLoad(self.table, placing: placing)
        self.errands.insist(.table(.archive(order)), in: self.region) { result in
            // Its partitions were lost with their disks.
            guard case .success = result else { return self.send(from: 0, placing: nil) }
            self.insist(.table(.describe(self.name))) { response in
                guard case .table(let table) = response, table.status != .creating else {
                    return self.errands.after(.milliseconds(50)) { self.end(placing) }
                }
                self.report.ended = self.errands.world.now
                self.use()
            }
        }
    }

    private func use() {
        // By raw wall clocks a client's write may lose to what was loaded.
        guard !self.items.isEmpty, !self.isCalm, self.errands.world.plan.isHybrid else {
            self.isOver = true
            return
        }
        let place = self.errands.random.number(below: self.items.count)
        let late = LoadItemsRequest(self.table, [self.items[place]])
        self.items[place] = self.items[place].setting(TablePlan.Names.counter, -1)
        self.insist(.write(ItemWrite(table: self.name, action: .put(self.items[place])))) { _ in
            self.errands.ask(.load(late), in: self.region) { _ in self.isOver = true }
        }
    }

    private func insist(
        _ operation: DynamoAPI.Operation,
        _ done: @escaping (OperationResponse) -> Void
    ) {
        self.errands.insist(operation, in: self.region) { result in
            switch result {
            case .success(let response): done(response)
            case .failure(let error):
                self.refusal =
                    "a restore was rejected: \(self.name): \(error.kind): \(error.message)"
            }
        }
    }

    // MARK: The end

    /// What is not as it should be once everything is healed.
    var fault: String? {
        guard self.isOver else { return "a restore did not finish: \(self.name)" }
        guard self.report.ended != nil else { return nil }
        let world = self.errands.world
        guard world.serves(self.name, self.region) else {
            return "a restored table is unavailable: \(self.name)"
        }
        var plan = self.forms.plan
        plan.indexes = plan.indexes.filter(\.kind.isLocal) + self.globals
        var forms = self.forms
        forms.table = self.name
        let faults = world.machines(in: self.region).lazy.compactMap {
            self.itemFault(on: $0) ?? world.localIndexFault(plan, forms, on: $0)
        }
        return (faults.first ?? world.globalIndexFault(plan, forms, self.region)).map {
            "a restored table differs from the data loaded and written: \(self.name): \($0)"
        }
    }

    private func itemFault(on machine: Machine) -> String? {
        let world = self.errands.world
        for replica in machine.process?.loop.node.servingReplicas(of: self.name) ?? [] {
            var held: [Item] = []
            world.eachVersion(on: machine, replica.id) {
                if let item = $0.record.item { held.append(item) }
            }
            let wanted = self.items.filter {
                (try? ItemKey(self.forms.plan.schema, from: $0)).map {
                    replica.range.contains($0.bytes)
                } == true
            }
            guard held != wanted else { continue }
            return "\(world.name(machine.index)) has \(held.count) items of \(wanted.count), "
                + "\(held.count { !wanted.contains($0) }) of them wrong"
        }
        return nil
    }
}
