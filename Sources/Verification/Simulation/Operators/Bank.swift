import DataModel
import DynamoAPI
import NodeCore
import Primitives

/// The tellers of a region and their two tables of accounts, and what must hold of the money.
///
/// - Whoever reads all accounts at once finds all the money, at any time.
/// - A transfer that succeeded happened once, however often it was asked for; one that failed did
///   not happen.
/// - Nobody's single write is lost between two transactions.
/// - The key of the vault lies in one of the tables at most: it is put down only where a check
///   says that it is not in the other.
final class Bank {
    static let tables = ["checking", "savings"]
    private static let opening = 100
    /// Attempts beyond this repeat what is known to have happened.
    private static let repeated = 100

    private enum Names {
        static let place = Array("a".utf8)
        static let balance = Array("b".utf8)
        static let transfers = Array("n".utf8)
        static let greetings = Array("g".utf8)
    }

    /// What is known of something that is counted in the accounts.
    private struct Tally {
        var done = 0
        /// Nobody knows whether these happened.
        var open = 0

        func allows(_ count: Int) -> Bool { (self.done...self.done + self.open).contains(count) }
    }

    /// What the accounts hold together.
    private struct Sum {
        var balance = 0
        var transfers = 0
        var greetings = 0
    }

    private let world: World
    private let clients: Clients
    private let plan: BankPlan
    private var tellers: [TellerSource]
    private var isResting = false
    private var tokens = 0
    private var transfers = Tally()
    private var greetings = Tally()
    /// Transfers and greetings that wait for an answer.
    private var waiting = 0
    /// Of each place what an audit saw last.
    private var seen: [Item?]
    private(set) var audits = 0
    /// The last audit is under way, or was answered.
    private var isAuditing = false
    private var isAudited = false
    private(set) var fault: String?
    /// Transfers that are known to have happened.
    var transferCount: Int { self.transfers.done }

    init(_ plan: BankPlan, _ clients: Clients) {
        self.world = clients.world
        self.clients = clients
        self.plan = plan
        self.tellers = (0..<plan.tellers).map { TellerSource(plan, number: $0) }
        self.seen = (0..<2 * plan.places).map { _ in nil }
        for place in stride(from: 0, to: 2 * plan.places, by: 2) {
            self.seen[place] = self.opened(place)
        }
    }

    // MARK: Setup

    /// What makes the tables, and then opens every second place.
    var setup: [DynamoAPI.Operation] {
        let schema = KeySchema(partitionKey: KeyAttribute(name: Names.place, type: .string))
        return Self.tables.map { .table(.create(.init(onDemand: $0, schema: schema))) }
    }

    var deposits: [DynamoAPI.Operation] {
        stride(from: 0, to: 2 * self.plan.places, by: 2).map { place in
            .write(ItemWrite(table: self.table(place), action: .put(self.opened(place))))
        }
    }

    private func opened(_ place: Int) -> Item {
        Item(
            AttributeMap([
                (Names.place, self.name(place)), (Names.balance, Self.number(Self.opening)),
                (Names.transfers, Self.number(0)), (Names.greetings, Self.number(0)),
            ])
        )
    }

    private var total: Int { self.plan.places * Self.opening }

    private func table(_ place: Int) -> String { Self.tables[place / self.plan.places] }

    private func name(_ place: Int) -> AttributeValue { .string(Array("a\(place)".utf8)) }

    private func key(_ place: Int) -> Item { Item(AttributeMap([(Names.place, self.name(place))])) }

    private static func number(_ value: Int) -> AttributeValue { .number(DecimalNumber(value)) }

    private static func number(_ name: [UInt8], of item: Item?) -> Int {
        guard case .number(let number)? = item?[name]?.unpacked() else { return 0 }
        return number.int ?? 0
    }

    // MARK: Tellers

    func start() { for number in self.tellers.indices { self.goOn(number) } }

    func rest() { self.isResting = true }

    private func goOn(_ number: Int) {
        self.world.after(self.tellers[number].pause()) { [unowned self] in self.serve(number) }
    }

    /// A teller does one thing, and goes on once it is answered.
    private func serve(_ number: Int) {
        guard !self.isResting else { return }
        switch self.tellers[number].step() {
        case .transfer(let some, let other, let amount):
            let from = self.open(from: some)
            let to = self.open(from: other)
            guard from != to else { return self.goOn(number) }
            self.tokens += 1
            self.waiting += 1
            self.transfers.open += 1
            let changes = [self.change(from, by: -amount), self.change(to, by: amount)]
            self.transfer(self.request(changes), number, attempt: 1)
        case .move(let from, let to):
            guard let request = self.moving(from, to) else { return self.goOn(number) }
            self.ask(.transactWriteItems(request), number) { [unowned self] _ in
                self.goOn(number)
            }
        case .greet(let place): self.greet(place, number)
        case .putDown: self.putDown(number)
        case .pickUp(let isInFirst):
            let table = Self.tables[isInFirst ? 0 : 1]
            let request = ItemWrite(table: table, action: .delete(key: Self.vault))
            self.ask(.write(request), number) { [unowned self] _ in self.goOn(number) }
        case .audit:
            self.ask(self.audit, number) { [unowned self] answer in
                self.look(at: answer)
                self.goOn(number)
            }
        }
    }

    /// The next place with an account, as far as the last audit tells.
    private func open(from place: Int) -> Int {
        let places = self.seen.indices
        return places.map { (place + $0) % places.count }.first { self.seen[$0] != nil } ?? place
    }

    private func ask(
        _ operation: DynamoAPI.Operation,
        _ number: Int,
        _ done: @escaping (Answer) -> Void
    ) {
        let machines = self.world.machines(in: self.plan.region)
        let machine = machines[self.tellers[number].number(below: machines.count)]
        self.clients.administer(operation, at: machine, done)
    }

    /// Asks until it is known whether the money moved, always with the same token.
    private func transfer(_ request: TransactWriteItemsRequest, _ number: Int, attempt: Int) {
        self.ask(.transactWriteItems(request), number) { [unowned self] answer in
            switch answer {
            case .success where attempt > Self.repeated: break
            case .success:
                self.transfers.open -= 1
                self.transfers.done += 1
                // Now and then the answer does not reach whoever asked.
                if self.tellers[number].number(below: 4) == 0 {
                    return self.repeatLater(request, number, attempt: Self.repeated + 1)
                }
            case .failure(let error) where attempt > Self.repeated:
                guard error.kind != .transactionCancelled else {
                    self.fault = "money: a successful transfer was rejected on retry"
                    break
                }
            case .failure(let error) where error.kind == .transactionCancelled:
                // What was asked for before may still be on its way.
                if attempt == 1 { self.transfers.open -= 1 }
            case .failure, .relayed, .notLeader:
                // Until it is known: everything is healed in the end.
                let next = min(attempt + 1, Self.repeated)
                return self.repeatLater(request, number, attempt: next)
            }
            self.waiting -= 1
            self.goOn(number)
        }
    }

    private func repeatLater(_ request: TransactWriteItemsRequest, _ number: Int, attempt: Int) {
        let pause = Nanoseconds(min(10, 1 + attempt % Self.repeated)) * .milliseconds(50)
        self.world.after(pause) { [unowned self] in
            self.transfer(request, number, attempt: attempt)
        }
    }

    private func greet(_ place: Int, _ number: Int) {
        var request = ItemWrite(
            table: self.table(place),
            action: .update(key: self.key(place), Array("ADD g :one".utf8)),
            condition: Array("attribute_exists(a)".utf8)
        )
        request.terms.bindings.values = [ValueBinding(":one", 1)]
        self.waiting += 1
        self.greetings.open += 1
        self.ask(.write(request), number) { [unowned self] answer in
            switch answer {
            case .success:
                self.greetings.open -= 1
                self.greetings.done += 1
            case .failure(let error) where error.kind != .internalServer: self.greetings.open -= 1
            case .failure, .relayed, .notLeader: break
            }
            self.waiting -= 1
            self.goOn(number)
        }
    }

    // MARK: Requests

    private func request(_ actions: [ItemWrite]) -> TransactWriteItemsRequest {
        TransactWriteItemsRequest(actions: actions, token: Array("t\(self.tokens)".utf8))
    }

    private func change(_ place: Int, by amount: Int) -> ItemWrite {
        var action = ItemWrite(
            table: self.table(place),
            action: .update(key: self.key(place), Array("ADD b :amount, n :one".utf8)),
            condition: Array((amount < 0 ? "b >= :need" : "attribute_exists(a)").utf8)
        )
        var values = [ValueBinding(":amount", Self.number(amount)), ValueBinding(":one", 1)]
        if amount < 0 { values.append(ValueBinding(":need", Self.number(-amount))) }
        action.terms.bindings.values = values
        return action
    }

    /// An account goes, and another has what it had, if nothing changed since the last audit.
    private func moving(_ from: Int, _ to: Int) -> TransactWriteItemsRequest? {
        guard let item = self.seen[from], self.seen[to] == nil else { return nil }
        var close = ItemWrite(
            table: self.table(from),
            action: .delete(key: self.key(from)),
            condition: Array("b = :b AND n = :n AND g = :g".utf8)
        )
        close.terms.bindings.values = [Names.balance, Names.transfers, Names.greetings].map {
            .init(placeholder: [0x3A] + $0, value: Self.number(Self.number($0, of: item)))
        }
        let open = ItemWrite(
            table: self.table(to),
            action: .put(item.setting(Names.place, self.name(to))),
            condition: Array("attribute_not_exists(a)".utf8)
        )
        self.tokens += 1
        return self.request([close, open])
    }

    private static let vault = Item(AttributeMap([(Names.place, .string(Array("vault".utf8)))]))

    /// In both tables at the same instant, where one alone may succeed.
    private func putDown(_ number: Int) {
        var waiting = Self.tables.count
        for table in Self.tables.indices {
            self.ask(.transactWriteItems(self.puttingDown(table)), number) { [unowned self] _ in
                waiting -= 1
                if waiting == 0 { self.goOn(number) }
            }
        }
    }

    private func puttingDown(_ table: Int) -> TransactWriteItemsRequest {
        let isAbsent = Array("attribute_not_exists(a)".utf8)
        self.tokens += 1
        return self.request([
            ItemWrite(table: Self.tables[table], action: .put(Self.vault)),
            ItemWrite(
                table: Self.tables[1 - table],
                action: .check(key: Self.vault),
                condition: isAbsent
            ),
        ])
    }

    private var audit: DynamoAPI.Operation {
        var gets = self.seen.indices.map {
            TransactGet(table: self.table($0), key: self.key($0))
        }
        gets += Self.tables.map { TransactGet(table: $0, key: Self.vault) }
        return .transactGetItems(TransactGetItemsRequest(gets: gets))
    }

    // MARK: What must hold

    /// - Parameters:
    ///   - answer: to an audit.
    ///   - isLast: nobody was at work any more when it was asked for.
    private func look(at answer: Answer, isLast: Bool = false) {
        guard case .success(.transactGetItems(let response), _) = answer else { return }
        self.audits += 1
        self.seen = Array(response.items.prefix(self.seen.count))
        let items = response.items.compactMap { $0 }
        if let fault = self.fault(of: items) {
            self.fault = "money: \(fault)"
            return
        }
        guard isLast else { return }
        let sum = Self.sum(of: items)
        if !self.transfers.allows(sum.transfers / 2) {
            self.fault =
                "money: \(sum.transfers / 2) transfers are in the accounts, "
                + "\(self.transfers.done) succeeded, \(self.transfers.open) are unknown"
        } else if !self.greetings.allows(sum.greetings) {
            self.fault =
                "money: \(sum.greetings) single updates are in the accounts, "
                + "\(self.greetings.done) succeeded, \(self.greetings.open) are unknown"
        }
    }

    /// What is wrong with all that the tables held at one time.
    func fault(of items: [Item]) -> String? {
        if items.count(where: { $0 == Self.vault }) > 1 {
            return "the key of the vault is in both tables"
        }
        let sum = Self.sum(of: items)
        guard sum.balance != self.total || sum.transfers % 2 != 0 else { return nil }
        return "a snapshot of all accounts totals \(sum.balance) instead of \(self.total), "
            + "after \(sum.transfers) debits and credits"
    }

    private static func sum(of items: [Item]) -> Sum {
        var sum = Sum()
        for item in items {
            sum.balance += Self.number(Names.balance, of: item)
            sum.transfers += Self.number(Names.transfers, of: item)
            sum.greetings += Self.number(Names.greetings, of: item)
        }
        return sum
    }

    /// At the end: whether all was looked at, with nobody at work.
    func isSettled() -> Bool {
        if self.isAudited { return true }
        guard self.isResting, self.waiting == 0, !self.isAuditing else { return false }
        self.isAuditing = true
        self.ask(self.audit, 0) { [unowned self] answer in
            self.isAuditing = false
            self.look(at: answer, isLast: true)
            if case .success = answer { self.isAudited = true }
        }
        return self.isAudited
    }

    /// One more draw of every teller.
    func unseed() -> UInt64 {
        self.tellers.indices.reduce(0) { $0 ^ UInt64(self.tellers[$1].number(below: .max)) }
    }
}
