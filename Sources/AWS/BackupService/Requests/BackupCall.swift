public import JSON
public import Primitives

/// What comes next for a client's call.
public enum CallStep: Error, Equatable, Sendable {
    case reply(status: Int, JSONValue)
    /// The call is to hear the answer.
    case ask(NodeQuestion)
    /// The call is to be stepped again when chores have had a moment.
    case wait

    static func refusal(_ name: String, _ message: String, status: Int = 400) -> CallStep {
        let space =
            name == "ValidationException"
            ? "com.amazon.coral.validate#" : "com.amazonaws.dynamodb.v20120810#"
        return .reply(
            status: status,
            ["__type": .string(space + name), "message": .string(message)]
        )
    }

    static func request(_ message: String) -> CallStep {
        .refusal("ValidationException", "Invalid Request: " + message)
    }

    static func internalError(_ message: String) -> CallStep {
        .refusal("InternalServerError", message, status: 500)
    }

    static func silence(_ region: String) -> CallStep {
        .internalError("DynamoDB in \(region) is not responding; see: atoll status")
    }

    static func noTable(_ name: String) -> CallStep {
        .refusal("TableNotFoundException", "Table not found: \(name)")
    }

    static func noRecovery(_ table: String) -> CallStep {
        .refusal(
            "PointInTimeRecoveryUnavailableException",
            "Point in time recovery is not enabled for table '\(table)'"
        )
    }

    static func limit(_ count: Int, _ what: String) -> CallStep {
        .refusal(
            "LimitExceededException",
            "Subscriber limit exceeded: Only \(count) \(what) operations can be done simultaneously"
        )
    }
}

/// A client's request, and what has been found out for it so far.
///
/// An operation is written as if it had all that it needs. Where it has not, it throws the step
/// that is missing, and is run again from its beginning once that is taken.
public struct BackupCall: Sendable {
    let region: String
    let operation: String
    let input: JSONValue
    let beganAt: WallTime
    /// It is the CreateBackup by which a table without its key is archived; no client's is.
    public var isOfArchival = false
    /// What it has made, which it must not make again.
    var made: UInt64?
    private var heard: [(question: NodeQuestion, answer: JSONValue?)] = []

    public init(_ operation: String, _ input: JSONValue, in region: String, at now: WallTime) {
        self.region = region
        self.operation = operation
        self.input = input
        self.beganAt = now
    }

    /// Nil when no node has answered.
    public mutating func hear(_ answer: JSONValue?, to question: NodeQuestion) {
        self.heard.append((question, answer))
    }

    func answer(to question: NodeQuestion) throws(CallStep) -> JSONValue? {
        guard let known = self.heard.first(where: { $0.question == question }) else {
            throw .ask(question)
        }
        return known.answer
    }

    /// A node of the region has nothing against the request.
    func check() throws(CallStep) {
        let question = NodeQuestion(self.operation, self.input, in: self.region)
        guard let answer = try self.answer(to: question) else { throw .silence(self.region) }
        guard answer.errorName == nil else { throw .reply(status: 400, answer) }
    }

    /// The description of a table of the call's region; nil when there is none.
    func table(_ name: String) throws(CallStep) -> JSONValue? {
        let question = NodeQuestion(describing: ARN.table(name), in: self.region)
        guard let answer = try self.answer(to: question) else { throw .silence(self.region) }
        return answer["Table"]
    }

    /// The table that `TableName` names; one that is being restored is not there yet.
    func namedTable() throws(CallStep) -> JSONValue {
        let name = ARN.table(self.input.text("TableName"))
        guard let table = try self.table(name), table["RestoreSummary"] == nil else {
            throw .noTable(name)
        }
        return table
    }

    /// Waits, unless the client has waited for long enough.
    func wait(at now: WallTime) throws(CallStep) {
        if now < self.beganAt.after(BackupLimits.patience) { throw .wait }
    }
}
