import CommandKit
import JSON
import OperatingSystem
import Primitives

/// Something that went wrong in a copy's functions, for the warnings of the report.
struct FunctionIncident: Codable, Hashable, Sendable {
    /// The kinds, in the order of their importance.
    enum Kind: String, Codable, CaseIterable {
        /// A health check failed only because Atoll's limit or the machine delayed it.
        case lateHealthCheck
        /// The function called the AWS service or the host in `subject`, which nothing provides.
        case unprovided
        /// The function's role denied an invocation, with the message in `subject`.
        case denied
        /// A customer called the route in `subject`, which Atoll does not run.
        case omittedRoute
        /// A journey gave claims to the route in `subject`, which has no authorizer for them.
        case unusedClaims
        /// A customer added a slash to the path of the HTTP API's route in `subject`.
        case trailingSlash
        case timeout, initializationFailure, crash, malformedResponse
        /// The function raised an error of the type in `subject`.
        case error
        /// The function had reached its reserved concurrency.
        case throttled
        /// An invocation waited, because the function had as many processes as Atoll allows.
        case poolExhausted
        /// An invocation or its cold start waited long for a processor.
        case starved
    }

    var kind: Kind
    var function: String
    var subject = ""
}

/// The file in which a copy records each distinct incident, as one line of JSON.
final class IncidentLog {
    private static let countMax = 200

    private let path: String
    private var known: Set<FunctionIncident>

    init(in folder: String) {
        self.path = folder + "/incidents.jsonl"
        let lines = Files.readTail(self.path, limit: 1 << 20).split(separator: UInt8(ascii: "\n"))
        self.known = Set(lines.compactMap { try? JSONValue(parsing: Array($0)).decoded() })
    }

    /// The incidents of this copy, including those before a restart.
    var incidents: Set<FunctionIncident> { self.known }

    /// Prints `message` to the copy's log, and records the incident if it is new.
    func record(
        _ kind: FunctionIncident.Kind,
        of function: String,
        subject: String = "",
        message: String
    ) {
        FunctionHost.log("\(function): \(message)")
        let incident =
            FunctionIncident(kind: kind, function: function, subject: String(subject.prefix(200)))
        // One kind must not crowd out the others.
        guard !self.known.contains(incident),
            self.known.count(where: { $0.kind == kind }) < Self.countMax,
            let file = try? Files.openLog(self.path)
        else { return }
        defer { close(file) }
        self.known.insert(incident)
        _ = Files.write(JSONValue(encoding: incident).serialized() + [0x0A], to: file)
    }
}
