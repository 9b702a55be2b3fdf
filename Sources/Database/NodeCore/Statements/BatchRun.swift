import Catalog
import DataModel
import DynamoAPI
import Expressions
import PartiQL
import PartitionStore

/// A BatchExecuteStatement under way: all its statements at once, each for itself.
struct BatchRun {
    private enum Member {
        case refused(StatementSlot)
        case asked(Request)
        case answered(Answer, Request)
    }

    private struct Request {
        var operation: Operation
        var table: String
        var isInsert = false
        /// The item that a condition refused is told to the client.
        var showsItem = false
    }

    private var members: [Member] = []
    private var isAsked = false

    /// - Throws: what refuses the whole call, though each statement may be good.
    init(_ batch: StatementBatch, _ table: (String) -> TableRecord?) throws(ServiceError) {
        var review = Review()
        for member in batch.members {
            self.members.append(
                Self.member(member, batch.returnConsumedCapacity, table, &review)
            )
        }
        try review.check()
    }

    /// What the statements are together.
    private struct Review {
        var reads = 0
        var writes = 0
        var items: [(table: String, key: Item)] = []

        func check() throws(ServiceError) {
            guard self.reads == 0 || self.writes == 0 else {
                throw .validation(
                    "Read and write requests together in the same batch is not supported."
                )
            }
            for (position, item) in self.items.enumerated() {
                let isTwice = self.items[..<position].contains {
                    $0.table == item.table && $0.key == item.key
                }
                guard !isTwice else {
                    throw .validation("Provided list of item keys contains duplicates")
                }
            }
        }
    }

    private static func member(
        _ member: StatementMember,
        _ consumed: ReturnConsumedCapacity,
        _ table: (String) -> TableRecord?,
        _ review: inout Review
    ) -> Member {
        guard let statement = member.statement else {
            return .refused(StatementSlot(table: nil, error: member.refusal))
        }
        do throws(ServiceError) {
            switch statement {
            case .exists: throw .existsOutsideTransaction
            case .select(let selection):
                let source = try StatementSource(
                    selection,
                    table(selection.source.table),
                    isConsistent: member.consistentRead
                )
                review.reads += 1
                guard let key = source.itemKey else {
                    throw .validation(
                        "Select statements within BatchExecuteStatement must specify the primary "
                            + "key in the where clause."
                    )
                }
                review.items.append((selection.source.table, key))
                var get = GetItemRequest(selection, key: key)
                get.consistentRead = member.consistentRead
                get.returnConsumedCapacity = consumed
                return .asked(Request(operation: .getItem(get), table: get.table))
            case .insert, .update, .delete:
                return try self.write(member, statement, consumed, table, &review)
            }
        } catch {
            return .refused(StatementSlot(table: nil, error: error))
        }
    }

    private static func write(
        _ member: StatementMember,
        _ statement: Statement,
        _ consumed: ReturnConsumedCapacity,
        _ table: (String) -> TableRecord?,
        _ review: inout Review
    ) throws(ServiceError) -> Member {
        guard let record = table(statement.table) else { throw .requestedResourceNotFound }
        let schema = record.schema
        var write = try ItemWrite(
            understanding: statement,
            record,
            returnsItemOnConditionFailure: member.returnsItemOnConditionFailure
        )
        write.terms.returnConsumedCapacity = consumed
        review.writes += 1
        let refusal = statement.changedKey(schema).map(ServiceError.keyChange)
        if let refusal = refusal ?? write.indexFault(record) {
            return .refused(StatementSlot(table: statement.table, error: refusal))
        }
        review.items.append((statement.table, write.key.projected(schema.attributes.map(\.name))))
        var request = Request(operation: .write(write), table: statement.table)
        if case .insert = statement { request.isInsert = true }
        request.showsItem = write.terms.returnsItemOnConditionFailure
        if consumed != .none {
            // What is refused takes as much as the item that refuses it.
            write.terms.returnsItemOnConditionFailure = true
            request.operation = .write(write)
        }
        return .asked(request)
    }

    mutating func next() -> [(part: Int, operation: Operation)] {
        guard !self.isAsked else { return [] }
        self.isAsked = true
        var asked: [(part: Int, operation: Operation)] = []
        for (part, member) in self.members.enumerated() {
            if case .asked(let request) = member { asked.append((part, request.operation)) }
        }
        return asked
    }

    mutating func take(_ answer: Answer, of part: Int) {
        guard case .asked(let request) = self.members[part] else { return }
        self.members[part] = .answered(answer, request)
    }

    // MARK: Answer

    var answer: Answer? {
        var slots: [StatementSlot] = []
        var consumed: [ConsumedCapacity] = []
        var refused: [(table: String, halfUnits: Int)] = []
        for member in self.members {
            switch member {
            case .asked: return nil
            case .refused(let slot): slots.append(slot)
            case .answered(let answer, let request):
                let (slot, share) = Self.slot(answer, request)
                slots.append(slot)
                if let share { Self.add(share, to: &consumed) }
                if case .failure(let error) = answer, error.throttling == nil {
                    let halfUnits = Capacity.writeHalfUnits(bytes: error.item?.size ?? 0)
                    refused.append((request.table, halfUnits))
                }
            }
        }
        // No index and no table tells apart what refused writes took, nor is it told alone.
        for (table, halfUnits) in refused {
            guard let place = consumed.firstIndex(where: { $0.table == table }) else { continue }
            consumed[place].tableHalfUnits =
                consumed[place].tableHalfUnits ?? consumed[place].halfUnits
            consumed[place].halfUnits += halfUnits
        }
        return .success(.statement(.slots(slots, consumed: consumed)), nil)
    }

    private static func slot(
        _ answer: Answer,
        _ request: Request
    ) -> (StatementSlot, ConsumedCapacity?) {
        switch answer {
        case .success(.getItem(let found), _):
            return (StatementSlot(table: request.table, item: found.item), found.consumed)
        case .success(.itemChanged(let changed), _):
            return (StatementSlot(table: request.table, item: changed.attributes), changed.consumed)
        case .failure(let error):
            var shown = error.ofStatement(isInsert: request.isInsert)
            if !request.showsItem { shown.item = nil }
            return (StatementSlot(table: request.table, error: shown), nil)
        case .success, .relayed, .notLeader:
            return (StatementSlot(table: request.table, error: .internalServer), nil)
        }
    }

    private static func add(_ share: ConsumedCapacity, to consumed: inout [ConsumedCapacity]) {
        guard let place = consumed.firstIndex(where: { $0.table == share.table }) else {
            return consumed.append(share)
        }
        var sum: ConsumedCapacity? = consumed[place]
        sum.add(share)
        if let sum { consumed[place] = sum }
    }
}

extension ServiceError {
    static let existsOutsideTransaction = ServiceError.validation(
        "EXISTS can only be used in ExecuteTransaction write requests."
    )

    static func keyChange(_ name: [UInt8]) -> ServiceError {
        .invalid(
            "Cannot update attribute \(String(decoding: name, as: UTF8.self)). "
                + "This attribute is part of the key"
        )
    }

    /// What the refusal of a statement's write is to its client.
    func ofStatement(isInsert: Bool) -> ServiceError {
        isInsert && self.kind == .conditionalCheckFailed ? .duplicateItem : self
    }
}

extension ItemWrite {
    /// What an index of the table could not take of the values that are written.
    fileprivate func indexFault(_ table: TableRecord) -> ServiceError? {
        let options = table.options
        guard !options.globals.isEmpty || !options.locals.isEmpty else { return nil }
        let values: Item
        switch self.action {
        case .put(let item): values = item
        case .update:
            guard let plan = try? ItemPlan(self), case .update(let update?) = plan.action,
                let assigned = update.assignedValues
            else { return nil }
            values = assigned
        case .delete, .check: return nil
        }
        do throws(IndexKeyFault) {
            for index in options.globals { try index.definition.check(values) }
            for index in options.locals { try index.check(values) }
            return nil
        } catch {
            return .indexKey(error, isComputed: false, isUpdate: true)
        }
    }

    init(
        understanding statement: Statement,
        _ table: TableRecord,
        returnsItemOnConditionFailure: Bool
    ) throws(ServiceError) {
        do throws(StatementError) {
            try self.init(
                statement,
                table,
                returnsItemOnConditionFailure: returnsItemOnConditionFailure
            )
        } catch {
            throw ServiceError(error)
        }
    }
}

extension Statement {
    /// The key attribute that an UPDATE would change.
    func changedKey(_ schema: KeySchema) -> [UInt8]? {
        if case .update(let change) = self { change.changedKey(schema) } else { nil }
    }
}
