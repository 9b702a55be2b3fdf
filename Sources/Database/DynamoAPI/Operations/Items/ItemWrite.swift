public import DataModel
public import Expressions
import JSON
public import Primitives

/// One write of one item: a PutItem, UpdateItem or DeleteItem, or an action of a transaction.
public struct ItemWrite: Equatable, Sendable {
    public enum Action: Equatable, Sendable {
        case put(Item)
        /// The key attributes as the client sent them, and the update expression; without one, and
        /// without `AttributeUpdates`, the request only makes sure that the item exists.
        case update(key: Item, [UInt8]?)
        case delete(key: Item)
        /// `ConditionCheck` of a transaction: changes nothing.
        case check(key: Item)
    }

    public var table: String
    public var action: Action
    /// `AttributeUpdates`; never with an expression.
    public var attributeUpdates: [LegacyUpdate] = []
    public var terms = WriteTerms()

    public init(table: String, action: Action, condition: [UInt8]? = nil) {
        self.table = table
        self.action = action
        self.terms.condition = condition
    }

    /// The key attributes, or the whole item of a put.
    public var key: Item {
        switch self.action {
        case .put(let item): item
        case .update(let key, _), .delete(let key), .check(let key): key
        }
    }
}

/// What writes are told beside their change: a condition, and what to answer of the item.
public struct WriteTerms: Equatable, Sendable {
    /// Never nil for a check.
    public var condition: [UInt8]?
    /// `Expected` and `ConditionalOperator`; never with an expression.
    public var expected: LegacyConditions?
    public var bindings = ExpressionBindings()
    /// Of all but UpdateItem only `none` and `allOld`.
    public var returnValues: ReturnValues = .none
    /// `ReturnValuesOnConditionCheckFailure` is `ALL_OLD`.
    public var returnsItemOnConditionFailure = false
    /// `ReturnItemCollectionMetrics` is `SIZE`.
    public var returnsCollectionSize = false
    public var returnConsumedCapacity: ReturnConsumedCapacity = .none
    /// The answer carries a ``VersionNote``.
    public var tellsVersions = false
    /// It was made with this table's key in mind, and is not for a later one of its name.
    public var table: TableID?

    public init() {}
}

/// `ReturnValues`: which attributes a write answers with.
public enum ReturnValues: UInt8, Equatable, Sendable, CaseIterable {
    case none, allOld, updatedOld, allNew, updatedNew
}

/// The answer to a single write; `attributes` as `ReturnValues` asked, absent when there are none.
public struct ItemChangedResponse: Equatable, Sendable {
    public var attributes: Item?
    public var consumed: ConsumedCapacity?
    /// In tables with local indexes, when the request asked.
    public var collection: ItemCollectionSize?

    public init(
        attributes: Item? = nil,
        consumed: ConsumedCapacity? = nil,
        collection: ItemCollectionSize? = nil
    ) {
        self.attributes = attributes
        self.consumed = consumed
        self.collection = collection
    }

    var isEmpty: Bool { self.attributes == nil && self.consumed == nil && self.collection == nil }
}

extension ItemWrite {
    /// The members that all single writes have.
    static let members = ItemParameterSet([
        .tableName, .conditionExpression, .expressionAttributeNames, .expressionAttributeValues,
        .returnValues, .returnValuesOnConditionCheckFailure, .returnConsumedCapacity,
        .returnItemCollectionMetrics, .expected, .conditionalOperator,
    ])

    /// Reads a write that leaves nothing of the item that was there: `subject` is its new item, or
    /// its key.
    static func replacing(
        _ subject: ItemParameter,
        _ shape: String,
        _ reader: inout RequestReader,
        _ action: (Item) -> Action
    ) throws(ServiceError) -> Operation {
        var members = Self.members
        members.insert(subject)
        let parameters = try ItemParameters(whole: shape, &reader, members, .counted)
        func checkedSubject() throws(ServiceError) -> Item {
            subject == .item ? try parameters.checkedItem() : try parameters.checkedKey()
        }
        if let table = parameters.table(ifOnlyWith: subject) {
            return .write(ItemWrite(table: table, action: action(try checkedSubject())))
        }
        let terms = try parameters.checkWrite(requiring: subject)
        try parameters.checkExpressions(
            [.conditionExpression],
            legacy: [.expected, .conditionalOperator]
        )
        let item = try checkedSubject()
        guard terms.returnValues == .none || terms.returnValues == .allOld else {
            throw .counted("ReturnValues can only be ALL_OLD or NONE")
        }
        try parameters.checkLegacyTogether()
        var write = ItemWrite(table: parameters.table ?? "", action: action(item))
        write.terms = try parameters.completed(terms)
        return .write(write)
    }
}

/// What the members of a single write must satisfy, in the service's order and words.
extension ItemParameters {
    /// Checks a PutItem, UpdateItem or DeleteItem: first the table's name alone, then what is
    /// required, then the enumerations.
    ///
    /// Order and words are those that the service has had since June 2026; the list that names
    /// `UPDATE_NEW` is its own slip. UpdateItem stops at the first bad enumeration, the other two
    /// tell all.
    func checkWrite(
        requiring required: ItemParameter,
        stopsEarly: Bool = false
    ) throws(ServiceError) -> WriteTerms {
        guard self.present.contains(required) else { throw self.incomplete(required) }
        try self.checkTable()
        var terms = WriteTerms()
        // Most writes ask for nothing beside their change.
        guard !self.present.isDisjoint(with: Self.options) || self.legacy != nil else {
            return terms
        }
        var constraints = Constraints()
        let capacity = { (constraints: inout Constraints) in
            constraints.choice(
                self.consumedCapacity,
                of: Choices.consumedCapacity,
                at: "returnConsumedCapacity"
            )
        }
        let early = stopsEarly ? nil : capacity(&constraints)
        if let choice = constraints.told(
            self.returnValues,
            of: Choices.returnValues,
            "Failed to satisfy constraint: Member must satisfy enum value set: "
                + "[ALL_OLD, UPDATED_OLD, ALL_NEW, UPDATE_NEW, NONE]"
        ) {
            terms.returnValues = choice
        }
        if stopsEarly { try constraints.check() }
        let late = stopsEarly ? capacity(&constraints) : nil
        terms.returnConsumedCapacity = early ?? late ?? .none
        // Of this one it does not count.
        if stopsEarly { try constraints.checkUncounted() }
        terms.returnsCollectionSize =
            constraints.told(
                self.collectionMetrics,
                of: Choices.collectionMetrics,
                "ReturnItemCollectionMetrics can only be SIZE or NONE"
            ) ?? false
        if stopsEarly { try constraints.check() }
        terms.returnsItemOnConditionFailure =
            constraints.choice(
                self.onConditionFailure,
                of: Choices.onConditionFailure,
                at: "returnValuesOnConditionCheckFailure"
            ) ?? false
        self.legacy?.checkOperator(&constraints)
        self.legacy?.check(&constraints)
        try constraints.check()
        return terms
    }

    /// What a write may ask for beside its change.
    private static let options = ItemParameterSet([
        .returnValues, .returnValuesOnConditionCheckFailure, .returnConsumedCapacity,
        .returnItemCollectionMetrics,
    ])

    /// Adds to what a write is told its condition, checked together with its values.
    func completed(_ terms: WriteTerms) throws(ServiceError) -> WriteTerms {
        var terms = terms
        if self.legacy != nil { terms.expected = try self.checkedExpectations() }
        if self.valuesProblem != nil { try self.checkValues() }
        terms.condition = self.condition
        terms.bindings = self.bindings
        return terms
    }

    /// Checks the table's name, without which nothing else is looked at.
    private func checkTable() throws(ServiceError) {
        if let table = self.table, RequestedTable.isGood(table) { return }
        try Constraints.checkTableLength(self.table)
        var constraints = Constraints()
        constraints.notNull(self.table != nil, at: "tableName")
        constraints.name(self.table, at: "tableName")
        try constraints.check()
    }

    /// Without its item or key a write is told of all that its model refuses, in an order and in
    /// words that nothing else has.
    private func incomplete(_ required: ItemParameter) -> ServiceError {
        var constraints = Constraints()
        _ = constraints.choice(
            self.consumedCapacity,
            of: Choices.consumedCapacity,
            at: "returnConsumedCapacity"
        )
        constraints.notNull(self.table != nil, at: "tableName")
        if self.table?.isEmpty == true {
            constraints.length(of: "", in: 1...Int.max, at: "tableName")
        } else {
            constraints.name(self.table, at: "tableName")
        }
        _ = constraints.choice(self.returnValues, of: Choices.returnValues, at: "returnValues")
        constraints.notNull(false, at: Constraints.path("\(required.name)"))
        return constraints.refusal
    }
}

extension JSONWriter {
    mutating func write(_ answer: ItemChangedResponse) {
        if let attributes = answer.attributes { self.member("Attributes", attributes) }
        self.write(answer.consumed)
        if let collection = answer.collection {
            self.name("ItemCollectionMetrics")
            self.writeObject(collection)
        }
    }
}
