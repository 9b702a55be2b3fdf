import AWSProtocols
import JSON

/// An action of a template: what is done, to which target, and after which others.
struct Action: Sendable {
    /// What its parameters ask for.
    enum Intent: Equatable, Sendable {
        case wait
        case assertAlarms([String], states: [String])
        case pauseReplication
        case disrupt(scope: String)
        case disruptRegions(other: String?)
        case errors(ErrorPlan, region: String?)
        /// Nothing here stands for it, for this reason.
        case foreign(String)
    }

    let name: String
    let startAfter: [String]
    let target: String?
    private(set) var intent = Intent.wait
    /// How long it lasts, in the template's seconds.
    private(set) var seconds: UInt64 = 0

    init(_ entry: JSONValue.Member, among targets: [Target]) throws(ServiceFailure) {
        let members = try Members(entry.value, "Action \(entry.name)")
        let id = try members.required("actionId", max: 128)
        _ = try members.text("description", max: 512)
        let parameters = try members.map("parameters", max: 1_024)
        let named = try members.map("targets", max: 64).json.members ?? []
        self.name = entry.name
        self.startAfter = Set(try members.texts("startAfter")).sorted()
        self.target = named.first?.value.string
        for use in named where !targets.contains(where: { $0.name == use.value.string }) {
            throw .invalid(
                "Target \(use.value.string ?? "") of action \(entry.name) is not defined."
            )
        }
        guard let type = ActionType.all.first(where: { $0.id == id }) else {
            // Of these services all actions are known, so that it is misspelt.
            let parts = id.split(separator: ":")
            guard parts.count == 3, parts[0] == "aws",
                !["fis", "dynamodb", "cloudwatch"].contains(parts[1])
            else { throw .invalid("Unexpected action ID \(id) in action \(entry.name).") }
            self.intent = .foreign("Atoll has no resources that \(id) acts on.")
            return
        }
        let given = targets.first { $0.name == self.target }?.type
        guard named.map(\.name) == (type.target.map { [$0.key] } ?? []),
            given == type.target?.type.rawValue
        else {
            let wanted = type.target.map { "the target \($0.key), of type \($0.type.rawValue)" }
            throw .invalid("Action \(entry.name) takes \(wanted ?? "no target").")
        }
        try self.read(parameters, of: type)
    }

    private mutating func read(_ parameters: Members, of type: ActionType) throws(ServiceFailure) {
        let known = (type.required + type.optional).map(\.rawValue)
        if let odd = parameters.json.members?.first(where: { !known.contains($0.name) }) {
            throw .invalid("Unexpected parameter '\(odd.name)' in action \(self.name).")
        }
        if let lacking = type.required.first(where: { parameters[$0.rawValue] == nil }) {
            throw .invalid(
                "Missing required parameter '\(lacking.rawValue)' in action \(self.name)."
            )
        }
        if let text = parameters["duration"]?.string { self.seconds = try Spans.duration(text) }
        switch type.kind {
        case .wait: self.intent = .wait
        case .pauseReplication: self.intent = .pauseReplication
        case .assertAlarms: self.intent = try Self.assertion(parameters)
        case .disrupt: self.intent = try Self.disruption(parameters)
        case .disruptRegions:
            self.intent = .disruptRegions(other: ARNParts.filled(parameters["region"]?.string))
        case .apiError(let error): self.intent = try Self.errors(error, parameters)
        case .automation: try self.readAutomation(parameters)
        }
    }

    private static func words(_ value: JSONValue?) -> [String] {
        (value?.string ?? "").split(separator: ",").map { String($0.drop { $0 == " " }) }
    }

    private static func assertion(_ parameters: Members) throws(ServiceFailure) -> Intent {
        let arns = self.words(parameters["alarmArns"])
        guard (1...Quotas.arnsMax).contains(arns.count),
            arns.allSatisfy({ ARNParts($0) != nil })
        else { throw .invalid("'alarmArns' must be 1 to \(Quotas.arnsMax) ARNs of alarms.") }
        let states = self.words(parameters["alarmStates"])
        guard !states.isEmpty, states.allSatisfy(["OK", "ALARM", "INSUFFICIENT_DATA"].contains)
        else { throw .invalid("'alarmStates' must be of OK, ALARM, INSUFFICIENT_DATA.") }
        return .assertAlarms(arns, states: states)
    }

    private static func disruption(_ parameters: Members) throws(ServiceFailure) -> Intent {
        let ours = ["all", "availability-zone", "dynamodb"]
        let others = ["prefix-list", "s3", "s3express", "vpc"]
        let scope = try parameters.word("scope", among: ours + others)
        guard ours.contains(scope) else {
            return .foreign("The scope \(scope) does not concern DynamoDB.")
        }
        return .disrupt(scope: scope)
    }

    private static func errors(
        _ error: String,
        _ parameters: Members
    ) throws(ServiceFailure) -> Intent {
        let service = try parameters.word("service", among: ["dynamodb", "ec2", "kinesis"])
        guard let percentage = Int(parameters["percentage"]?.string ?? ""),
            (1...100).contains(percentage)
        else { throw .invalid("'percentage' must be within a range of 1 to 100.") }
        let operations = self.words(parameters["operations"])
        guard !operations.isEmpty else { throw .invalid("'operations' must name one, or be *.") }
        guard service == "dynamodb" else { return .foreign("Atoll does not serve \(service).") }
        let named = operations.contains("*") ? [] : operations
        return .errors(ErrorPlan(error, operations: named, percentage: percentage), region: nil)
    }

    /// The document puts a policy on a table that denies these, and takes it off again.
    ///
    /// It names no transaction, but IAM judges one by the operations that it is made of.
    private static let denied = [
        "PutItem", "GetItem", "UpdateItem", "DeleteItem", "Query", "Scan", "BatchGetItem",
        "BatchWriteItem", "TransactGetItems", "TransactWriteItems",
    ]

    private mutating func readAutomation(_ parameters: Members) throws(ServiceFailure) {
        let document = parameters["documentArn"]?.string ?? ""
        guard ARNParts(document)?.name == ActionType.impairment else {
            self.intent = .foreign("Atoll supports only the document \(ActionType.impairment).")
            return
        }
        let text = parameters["documentParameters"]?.string ?? "{}"
        let given = try Members(try? JSONValue(parsing: Array(text.utf8)), "'documentParameters'")
        self.seconds = try Spans.duration(try given.text("duration", max: 32) ?? "PT10M")
        var plan = ErrorPlan("AccessDeniedException", operations: Self.denied)
        plan.table = ARNParts.filled(given["tableName"]?.string)
        self.intent = .errors(plan, region: ARNParts.filled(given["targetRegion"]?.string))
    }
}
