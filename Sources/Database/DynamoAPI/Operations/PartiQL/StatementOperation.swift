public import DataModel
public import PartiQL

/// What policies must allow: one for each kind of statement.
let statementPermissions = ["PartiQLSelect", "PartiQLInsert", "PartiQLUpdate", "PartiQLDelete"]

/// What a client asks in PartiQL.
///
/// Which requests a statement comes to depends on its table, so the node finds that out.
public enum StatementOperation: Equatable, Sendable {
    case point(PointStatement)
    case one(StatementRequest)
    case batch(StatementBatch)
    case transaction(StatementTransaction)

    /// One statement with its parameters, as `ExecuteStatement` takes it.
    public init(
        _ text: [UInt8],
        parameters: [AttributeValue],
        consistentRead: Bool
    ) throws(ServiceError) {
        if var point = PointStatement(text, parameters: parameters) {
            point.consistentRead = consistentRead
            self = .point(point)
        } else {
            var request = try StatementRequest(text, parameters: parameters)
            request.consistentRead = consistentRead
            self = .one(request)
        }
    }

    public var isRead: Bool {
        switch self {
        case .point: true
        case .one(let request): request.isRead
        case .batch(let batch): batch.members.allSatisfy { $0.statement?.isRead ?? true }
        case .transaction(let request): request.members.allSatisfy { $0.statement?.isRead ?? true }
        }
    }

    /// The tables that it names.
    public var tables: [String] {
        switch self {
        case .point(let point): [point.read.table]
        case .one(let request): [request.statement.table]
        case .batch(let batch): batch.members.compactMap { $0.statement?.table }
        case .transaction(let request): request.members.compactMap { $0.statement?.table }
        }
    }
}

/// An `ExecuteStatement` that is a GetItem, if its table has the key that it names.
public struct PointStatement: Equatable, Sendable {
    public let read: PointRead
    let text: [UInt8]
    let parameters: [AttributeValue]
    var consistentRead = false
    var returnConsumedCapacity: ReturnConsumedCapacity = .none
    /// The answer carries a ``VersionNote``.
    var tellsVersions = false

    /// Nil for what has to be read in full.
    init?(_ text: [UInt8], parameters: [AttributeValue]) {
        guard let read = PointRead(parsing: text, parameters: parameters) else { return nil }
        self.read = read
        self.text = text
        self.parameters = parameters
    }

    /// Nil where the table has another key.
    public func get(_ schema: KeySchema) -> GetItemRequest? {
        guard let key = self.read.key(schema) else { return nil }
        var get = GetItemRequest(table: self.read.table, key: key)
        get.consistentRead = self.consistentRead
        get.returnConsumedCapacity = self.returnConsumedCapacity
        get.tellsVersions = self.tellsVersions
        get.isStatement = true
        return get
    }

    /// The same as any other statement.
    public func inFull() throws(ServiceError) -> StatementRequest {
        var request = try StatementRequest(self.text, parameters: self.parameters)
        request.consistentRead = self.consistentRead
        request.returnConsumedCapacity = self.returnConsumedCapacity
        return request
    }
}

/// `ExecuteStatement`.
public struct StatementRequest: Equatable, Sendable {
    public var statement: Statement
    /// Tells the statement and its parameters from others, for its pages.
    public var fingerprint: UInt64 = 0
    public var limit: Int?
    public var start: StatementPlace?
    public var consistentRead = false
    public var returnsItemOnConditionFailure = false
    public var returnConsumedCapacity: ReturnConsumedCapacity = .none

    public var isRead: Bool { self.statement.isRead }

    init(_ text: [UInt8], parameters: [AttributeValue]) throws(ServiceError) {
        self.statement = try Statement(asked: text, parameters)
        if self.isRead {
            self.fingerprint = StatementPlace.fingerprint(text, parameters)
        }
    }
}

/// `BatchExecuteStatement`: 1…25 statements, each for itself.
public struct StatementBatch: Equatable, Sendable {
    static let statementsMax = 25

    public var members: [StatementMember]
    public var returnConsumedCapacity: ReturnConsumedCapacity = .none

    public init(members: [StatementMember]) { self.members = members }
}

/// `ExecuteTransaction`: 1…100 statements, all or none.
public struct StatementTransaction: Equatable, Sendable {
    static let statementsMax = 100

    public var members: [StatementMember]
    /// `ClientRequestToken`: 1…36 characters.
    public var token: [UInt8]?
    public var returnConsumedCapacity: ReturnConsumedCapacity = .none

    public init(members: [StatementMember], token: [UInt8]? = nil) {
        self.members = members
        self.token = token
    }
}

/// One statement among others; what is wrong with it is told where the others are known.
public struct StatementMember: Equatable, Sendable {
    /// Nil when it is refused.
    public var statement: Statement?
    public var refusal: ServiceError?
    /// The refusal is that of a parameter, which the service words as it does everywhere.
    public var isParameterRefused = false
    public var consistentRead = false
    public var returnsItemOnConditionFailure = false

    init(_ statement: Statement) { self.statement = statement }

    public init(
        _ text: [UInt8],
        parameters: [AttributeValue],
        consistentRead: Bool
    ) throws(ServiceError) {
        self.init(try Statement(asked: text, parameters))
        self.consistentRead = consistentRead
    }

    init(refused refusal: ServiceError, isParameterRefused: Bool) {
        self.refusal = refusal
        self.isParameterRefused = isParameterRefused
    }
}

extension Statement {
    /// As a client sent it, and refused as it is told.
    init(asked text: [UInt8], _ parameters: [AttributeValue]) throws(ServiceError) {
        do throws(StatementError) {
            try self.init(parsing: text, parameters: parameters)
        } catch {
            throw ServiceError(error)
        }
    }
}

extension ServiceError {
    public init(_ error: StatementError) { self = .validation(error.message) }
}

extension ExpressionBindings {
    /// What the placeholders of a statement's clauses stand for, which differ by their letters.
    public init(of first: Clause?, _ others: Clause?...) {
        self.init()
        self.isOfStatement = true
        for case let clause? in [first] + others {
            let names = clause.namePlaceholders.map {
                NameBinding(placeholder: $0.placeholder, name: $0.name)
            }
            if !names.isEmpty { self.names = (self.names ?? []) + names }
            let values = clause.valuePlaceholders.map {
                ValueBinding(placeholder: $0.placeholder, value: $0.value)
            }
            if !values.isEmpty { self.values = (self.values ?? []) + values }
        }
    }
}
