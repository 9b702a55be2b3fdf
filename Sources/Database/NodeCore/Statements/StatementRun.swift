import Catalog
import DataModel
import DynamoAPI
import PartiQL
import PartitionStore
import Primitives

/// What a client asked in PartiQL, while the requests that it comes to are under way.
///
/// It asks for them as clients do, and each finds its own way; what they answer is put together
/// here.
struct StatementRun {
    let origin: Origin
    /// Until then its requests look for somebody who can carry them out.
    let deadline: Instant
    private var task: StatementTask

    /// - Throws: what refuses the statement, or all together.
    init(
        _ operation: StatementOperation,
        _ origin: Origin,
        deadline: Instant,
        _ table: (String) -> TableRecord?
    ) throws(ServiceError) {
        self.origin = origin
        self.deadline = deadline
        self.task = try StatementTask(operation, table)
    }

    /// Makes the zoo's mistakes: a write no longer asks whether its item is there.
    mutating func forget(_ bug: Bug) {
        guard case .write(var write?, let isInsert) = self.task,
            bug == (isInsert ? .insertReplaces : .updateCreates)
        else { return }
        write.terms.condition? += Array(
            " OR attribute_exists(#k0) OR attribute_not_exists(#k0)".utf8
        )
        self.task = .write(write, isInsert: isInsert)
    }

    /// The requests that can be asked now.
    mutating func next(now: Instant) -> [(part: Int, operation: Operation)] {
        self.task.next(isLate: now >= self.deadline)
    }

    mutating func take(_ answer: Answer, of part: Int) { self.task.take(answer, of: part) }

    /// Nil while requests are under way.
    var answer: Answer? { self.task.answer }
}

/// The ways in which statements are carried out.
private enum StatementTask {
    case write(ItemWrite?, isInsert: Bool)
    case written(Answer)
    case select(SelectRun)
    case batch(BatchRun)
    case transaction(TransactionRun)

    init(
        _ operation: StatementOperation,
        _ table: (String) -> TableRecord?
    ) throws(ServiceError) {
        switch operation {
        case .point(let point): self = try Self(.one(try point.inFull()), table)
        case .batch(let batch): self = .batch(try BatchRun(batch, table))
        case .transaction(let request): self = .transaction(try TransactionRun(request, table))
        case .one(let request):
            switch request.statement {
            case .select(let selection):
                let source = try StatementSource(
                    selection,
                    table(selection.source.table),
                    isConsistent: request.consistentRead
                )
                self = .select(try SelectRun(request, source))
            case .exists: throw .existsOutsideTransaction
            case .insert, .update, .delete:
                let write = try Self.write(request, table(request.statement.table))
                let isInsert = if case .insert = request.statement { true } else { false }
                self = .write(write, isInsert: isInsert)
            }
        }
    }

    private static func write(
        _ request: StatementRequest,
        _ table: TableRecord?
    ) throws(ServiceError) -> ItemWrite {
        guard let table else { throw .requestedResourceNotFound }
        var write = try ItemWrite(
            understanding: request.statement,
            table,
            returnsItemOnConditionFailure: request.returnsItemOnConditionFailure
        )
        if let name = request.statement.changedKey(table.schema) { throw .keyChange(name) }
        write.terms.returnConsumedCapacity = request.returnConsumedCapacity
        return write
    }

    mutating func next(isLate: Bool) -> [(part: Int, operation: Operation)] {
        switch consume self {
        case .write(let write, let isInsert):
            self = .write(nil, isInsert: isInsert)
            return write.map { [(0, .write($0))] } ?? []
        case .written(let answer):
            self = .written(answer)
            return []
        case .select(var select):
            defer { self = .select(select) }
            return select.next(isLate: isLate).map { [(0, $0)] } ?? []
        case .batch(var batch):
            defer { self = .batch(batch) }
            return batch.next()
        case .transaction(var transaction):
            defer { self = .transaction(transaction) }
            return transaction.next().map { [(0, $0)] } ?? []
        }
    }

    mutating func take(_ answer: Answer, of part: Int) {
        switch consume self {
        case .write(_, let isInsert): self = .written(Self.page(answer, isInsert: isInsert))
        case .written(let first): self = .written(first)
        case .select(var select):
            select.take(answer)
            self = .select(select)
        case .batch(var batch):
            batch.take(answer, of: part)
            self = .batch(batch)
        case .transaction(var transaction):
            transaction.take(answer)
            self = .transaction(transaction)
        }
    }

    private static func page(_ answer: Answer, isInsert: Bool) -> Answer {
        switch answer {
        case .success(.itemChanged(let changed), _):
            let page = StatementPage(
                items: changed.attributes.map { [$0] } ?? [],
                consumed: changed.consumed
            )
            return .success(.statement(.page(page)), nil)
        case .failure(let error): return .failure(error.ofStatement(isInsert: isInsert))
        case .success, .relayed, .notLeader: return .failure(.internalServer)
        }
    }

    var answer: Answer? {
        switch self {
        case .write: nil
        case .written(let answer): answer
        case .select(let select): select.answer
        case .batch(let batch): batch.answer
        case .transaction(let transaction): transaction.answer
        }
    }
}
