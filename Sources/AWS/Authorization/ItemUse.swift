import DataModel
import DynamoAPI
import Expressions
import PartiQL

/// What a request does to the items of one table, as far as conditions can ask.
///
/// It only keeps the request's parts: keys and attributes are worked out when a policy names them.
/// A class: to copy them from hand to hand costs as much as to judge the request.
final class ItemUse {
    /// How its items are found.
    enum Reach {
        /// Keys, or whole items.
        case items([Item])
        case query(text: [UInt8]?, legacy: [LegacyCondition])
        case scan
        case statement(Statement)
    }

    let reach: Reach
    @exclusivity(unchecked) private(set) var index: String?
    var expressions: [(kind: ExpressionKind, text: [UInt8])] = []
    var bindings: ExpressionBindings
    /// Of the parameters that expressions replaced.
    var names: [[UInt8]] = []
    /// Nil for a write, as `returnValues` is for a read.
    @exclusivity(unchecked) var select: Select?
    var returnValues: ReturnValues?
    @exclusivity(unchecked) var capacity: ReturnConsumedCapacity
    /// The transaction that it is a part of.
    var enclosing: String?

    private init(
        reach: Reach,
        index: String? = nil,
        bindings: ExpressionBindings = ExpressionBindings(),
        names: [[UInt8]] = [],
        capacity: ReturnConsumedCapacity = .none
    ) {
        self.reach = reach
        self.index = index
        self.bindings = bindings
        self.names = names
        self.capacity = capacity
    }

    func telling(_ capacity: ReturnConsumedCapacity) -> ItemUse {
        self.capacity = capacity
        return self
    }

    private func add(_ kind: ExpressionKind, _ text: [UInt8]?) {
        if let text { self.expressions.append((kind, text)) }
    }

    private func add(_ conditions: LegacyConditions?) {
        if let conditions { self.names += conditions.conditions.map(\.attribute) }
    }

    /// Without `Select` a read has the one that its other parameters imply.
    private func read(_ projection: [UInt8]?, _ legacy: [[UInt8]]?, _ select: Select?) {
        self.add(.projection, projection)
        if let legacy { self.names += legacy }
        let whole: Select = self.index == nil ? .allAttributes : .allProjectedAttributes
        self.select = select ?? (projection == nil && legacy == nil ? whole : .specificAttributes)
    }

    /// A failed condition that gives the item back shows as much as `ALL_OLD` does.
    private func write(returning values: ReturnValues, andOnFailure: Bool) {
        self.returnValues = andOnFailure && values != .allNew ? .allOld : values
    }
}

extension ItemUse {
    convenience init(
        reading keys: [Item],
        _ projection: [UInt8]?,
        _ attributesToGet: [[UInt8]]?,
        _ bindings: ExpressionBindings
    ) {
        self.init(reach: .items(keys), bindings: bindings)
        self.read(projection, attributesToGet, nil)
    }

    convenience init(_ write: ItemWrite) {
        let terms = write.terms
        switch write.action {
        case .put(let item), .delete(let item), .check(let item): self.init(reach: .items([item]))
        case .update(let key, let text):
            self.init(reach: .items([key]), names: write.attributeUpdates.map(\.attribute))
            self.add(.update, text)
        }
        self.bindings = terms.bindings
        self.capacity = terms.returnConsumedCapacity
        self.add(.condition, terms.condition)
        self.add(terms.expected)
        self.write(returning: terms.returnValues, andOnFailure: terms.returnsItemOnConditionFailure)
    }

    convenience init(_ writes: [BatchWrite]) {
        let items = writes.map { write in
            switch write {
            case .put(let item), .delete(let item): item
            }
        }
        self.init(reach: .items(items))
    }

    convenience init(_ query: QueryRequest) {
        self.init(
            reach: .query(text: query.keyCondition, legacy: query.keyConditions),
            index: query.index,
            bindings: query.bindings,
            names: query.keyConditions.map(\.attribute),
            capacity: query.returnConsumedCapacity
        )
        self.add(.keyCondition, query.keyCondition)
        self.add(.filter, query.filter)
        self.add(query.queryFilter)
        self.read(query.projection, query.attributesToGet, query.select)
    }

    convenience init(_ scan: ScanRequest) {
        self.init(
            reach: .scan,
            index: scan.index,
            bindings: scan.bindings,
            capacity: scan.returnConsumedCapacity
        )
        self.add(.filter, scan.filter)
        self.add(scan.scanFilter)
        self.read(scan.projection, scan.attributesToGet, scan.select)
    }

    convenience init(_ statement: Statement, returnsItemOnFailure: Bool) {
        self.init(reach: .statement(statement))
        switch statement {
        case .select(let selection):
            self.index = selection.source.index
            self.read(nil, selection.list == nil ? nil : selection.attributes, nil)
        case .insert, .exists: self.write(returning: .none, andOnFailure: returnsItemOnFailure)
        case .update(let change), .delete(let change):
            let values: ReturnValues =
                switch change.returning {
                case nil: .none
                case .allOld: .allOld
                case .allNew: .allNew
                case .modifiedOld: .updatedOld
                case .modifiedNew: .updatedNew
                }
            self.write(returning: values, andOnFailure: returnsItemOnFailure)
        }
    }
}
