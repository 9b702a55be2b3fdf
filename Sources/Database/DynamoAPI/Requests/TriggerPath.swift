public import HTTP
import JSON

/// Lambda's operations on event source mappings, which clients name by method and path.
///
/// Nodes know them as they know all others: by a target, and a body that has every parameter.
public enum TriggerPath {
    private static let root = "/2015-03-31/event-source-mappings"

    /// Whether a request's path is one of Lambda's; what of it there is, ``request(_:_:)`` says.
    public static func isLambda(_ path: some StringProtocol) -> Bool {
        path.hasPrefix("/20") && path.dropFirst(11).first == "/"
    }

    /// The target and body of a request, behind each other.
    ///
    /// - Throws: what its client is told.
    public static func request(
        _ request: HTTPRequest,
        _ bytes: [UInt8]
    ) throws(ServiceError) -> (bytes: [UInt8], target: Range<Int>, body: Range<Int>) {
        // A browser's form cannot send one: no page may have a look at tables by a trigger.
        guard !request.authorization.isEmpty else {
            throw ServiceError(.missingAuthenticationToken, "Missing Authentication Token")
        }
        let path = String(decoding: bytes[request.path], as: UTF8.self)
        var rest = Substring(path.hasPrefix(self.root) ? path.dropFirst(self.root.count) : "?")
        if rest.hasPrefix("/") { rest.removeFirst() }
        let operation: ServiceOperation
        switch (request.method, rest.isEmpty) {
        case (.post, true): operation = .createEventSourceMapping
        case (.get, true): operation = .listEventSourceMappings
        case (.get, false) where rest != "?": operation = .getEventSourceMapping
        case (.put, false) where rest != "?": operation = .updateEventSourceMapping
        case (.delete, false) where rest != "?": operation = .deleteEventSourceMapping
        default:
            throw ServiceError(
                .unknownOperation,
                "Atoll supports only Lambda's event source mappings; a function is an address or "
                    + "a command (atoll trigger --help)"
            )
        }
        var body = try self.body(request, bytes)
        if !rest.isEmpty { body["UUID"] = .string(String(rest)) }
        let target = Array(operation.target.utf8)
        let joined = target + body.serialized()
        return (joined, 0..<target.count, target.count..<joined.count)
    }

    /// The body, with what the query adds.
    private static func body(
        _ request: HTTPRequest,
        _ bytes: [UInt8]
    ) throws(ServiceError) -> JSONValue {
        var body = JSONValue.object([])
        if !request.body.isEmpty {
            do throws(JSONError) {
                body = try JSONValue(parsing: Array(bytes[request.body]))
            } catch {
                throw ServiceError(error)
            }
        }
        for pair in bytes[request.query].split(separator: UInt8(ascii: "&")) {
            let parts = pair.split(separator: UInt8(ascii: "="), maxSplits: 1)
            guard parts.count == 2 else { continue }
            let name = String(decoding: parts[0], as: UTF8.self)
            let value = PercentCoding.decoded(parts[1])
            body[name] = name == "MaxItems" ? .number(value) : .string(value)
        }
        return body
    }
}
