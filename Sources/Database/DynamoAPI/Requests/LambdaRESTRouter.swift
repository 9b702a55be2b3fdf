public import HTTP
import JSON

/// Routes Lambda's event source mapping operations, which clients select by HTTP method and path.
///
/// It converts them to the form that nodes use for all operations: a target and a JSON body with
/// every parameter.
public enum LambdaRESTRouter {
    private static let root = "/2015-03-31/event-source-mappings"
    private static let tagsRoot = "/2017-03-31/tags/"

    /// Returns whether a path looks like one of Lambda's, whether or not Atoll supports it.
    public static func isLambdaPath(_ path: some StringProtocol) -> Bool {
        path.hasPrefix("/20") && path.dropFirst(11).first == "/"
    }

    /// Returns one buffer with the request's target followed by its body.
    ///
    /// - Throws: The error to return to the client.
    public static func translateRequest(
        _ request: HTTPRequest,
        _ bytes: [UInt8]
    ) throws(ServiceError) -> (bytes: [UInt8], target: Range<Int>, body: Range<Int>) {
        // A browser form cannot set this header, so a web page cannot read tables by creating a
        // trigger.
        guard !request.authorization.isEmpty else {
            throw ServiceError(.missingAuthenticationToken, "Missing Authentication Token")
        }
        let path = String(decoding: bytes[request.path], as: UTF8.self)
        let (operation, member) = try self.findOperation(method: request.method, path: path)
        var body = try self.makeJSONBody(request, bytes)
        if let (name, text) = member {
            body[name] = .string(PercentCoding.decoded(ArraySlice(text.utf8)))
        }
        let target = Array(operation.target.utf8)
        let joined = target + body.serialized()
        return (joined, 0..<target.count, target.count..<joined.count)
    }

    /// Returns the operation, and the member that the end of the path holds.
    private static func findOperation(
        method: HTTPMethod,
        path: String
    ) throws(ServiceError) -> (ServiceOperation, (String, Substring)?) {
        if path.hasPrefix(self.tagsRoot) {
            let member = ("Resource", path.dropFirst(self.tagsRoot.count))
            if method == .get { return (.listMappingTags, member) }
            if method == .post { return (.tagMapping, member) }
            if method == .delete { return (.untagMapping, member) }
        } else if path.hasPrefix(self.root) {
            var rest = path.dropFirst(self.root.count)
            if rest.hasPrefix("/") { rest.removeFirst() }
            switch (method, rest.isEmpty) {
            case (.post, true): return (.createEventSourceMapping, nil)
            case (.get, true): return (.listEventSourceMappings, nil)
            case (.get, false): return (.getEventSourceMapping, ("UUID", rest))
            case (.put, false): return (.updateEventSourceMapping, ("UUID", rest))
            case (.delete, false): return (.deleteEventSourceMapping, ("UUID", rest))
            default: break
            }
        }
        let hint =
            path.hasSuffix("/concurrency")
            ? "set reserved-concurrency in the topology instead"
            : "a function is an address or a command (atoll trigger --help)"
        throw ServiceError(
            .unknownOperation,
            "Atoll supports only Lambda's event source mappings; \(hint)"
        )
    }

    /// Returns the JSON body merged with the query parameters.
    private static func makeJSONBody(
        _ request: HTTPRequest,
        _ bytes: [UInt8]
    ) throws(ServiceError) -> JSONValue {
        var body = JSONValue.object([])
        guard !JSONReader.hasMoreValues(than: RequestLimits.treeValuesMax, in: bytes[request.body])
        else { throw .tooManyValues(limit: RequestLimits.treeValuesMax) }
        if !request.body.isEmpty {
            do throws(JSONError) {
                body = try JSONValue(parsing: Array(bytes[request.body]))
            } catch {
                throw ServiceError(error)
            }
        }
        var tagKeys: [JSONValue] = []
        for pair in bytes[request.query].split(separator: UInt8(ascii: "&")) {
            let parts = pair.split(separator: UInt8(ascii: "="), maxSplits: 1)
            guard parts.count == 2 else { continue }
            let name = String(decoding: parts[0], as: UTF8.self)
            let value = PercentCoding.decoded(parts[1])
            switch name {
            case "tagKeys": tagKeys.append(.string(value))
            case "MaxItems": body[name] = .number(value)
            default: body[name] = .string(value)
            }
        }
        if !tagKeys.isEmpty { body["TagKeys"] = .array(tagKeys) }
        return body
    }
}
