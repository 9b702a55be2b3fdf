import Ciphers
import CommandKit
import ControlAPI
import EventLoop
import Glibc
import HTTP
import HTTPClient
import JSON
import Primitives

/// What a job was told, and its ways to the nodes and to whoever has started it.
///
/// A job is a process of its own, and blocks.
final class JobContext {
    let order: JSONValue
    private var connections: [UInt16: BlockingConnection] = [:]
    /// The node that answered last, in each region.
    private var favourites: [String: Int] = [:]
    private var silentUntil: [UInt16: Instant] = [:]
    private var toldAt = Instant.zero

    /// For so long a job goes on trying what gets nowhere.
    static let patience: Nanoseconds = .seconds(30)
    /// Nodes answer every request within eight seconds.
    private static let answerMilliseconds = 10_000
    private static let progressInterval: Nanoseconds = .milliseconds(100)

    init(_ order: JSONValue) {
        self.order = order
        if order["isClosedInside"] == true { Dialling.keepToOwnUser() }
    }

    /// Whether the job's files must survive a power cut: the topology has `durability: disk`.
    var isSynced: Bool { self.order["isSynced"] == true }

    /// Of the vault; nil where that is not encrypted.
    func keys() throws(JobFailure) -> Keychain? {
        guard let path = self.order["storageKeys"]?.string else { return nil }
        do throws(KeyError) {
            return try Keychain(path: path)
        } catch {
            throw JobFailure("InternalServerError", error.message)
        }
    }

    // MARK: Time

    var now: Instant { Instant(nanoseconds: readClock(CLOCK_MONOTONIC)) }
    var wall: WallTime { WallTime(nanoseconds: readClock(CLOCK_REALTIME)) }

    /// Tries something until it gives a value, ever more slowly; nil when time is up.
    func retry<Value>(
        for patience: Nanoseconds = JobContext.patience,
        _ attempt: () throws(JobFailure) -> Value?
    ) throws(JobFailure) -> Value? {
        let start = self.now
        while true {
            if let value = try attempt() { return value }
            let waited = self.now.since(start)
            guard waited < patience else { return nil }
            usleep(UInt32(min(200_000, 5_000 + waited / 10_000)))
        }
    }

    // MARK: Telling

    /// Tells how far the job is; what comes too soon after the last is dropped.
    func progress(_ json: @autoclosure () -> JSONValue) {
        guard self.now.since(self.toldAt) >= Self.progressInterval else { return }
        self.toldAt = self.now
        self.tell(["progress": json()])
    }

    func tell(_ line: JSONValue) { Files.write(line.serialized() + [0x0A], to: STDOUT_FILENO) }

    // MARK: Nodes

    func ports(of region: String) -> [UInt16] {
        (self.order["nodes"]?[region]?.array ?? []).compactMap {
            $0.int.flatMap(UInt16.init(exactly:))
        }
    }

    /// The answer of a node of the region; another is asked while they fail or throttle.
    ///
    /// - Throws: a refusal by the name of its exception, or that no node answers.
    func ask(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) throws(JobFailure) -> JSONValue {
        try self.ask(operation, bytes: body.serialized(), in: region)
    }

    func ask(_ operation: String, bytes: [UInt8], in region: String) throws(JobFailure) -> JSONValue
    {
        var builder = HTTPRequestBuilder.dynamoDB(operation, host: "127.0.0.1")
        builder.setHeader("x-atoll-control", "1")
        let (request, ports) = (builder.bytes(body: bytes), self.ports(of: region))
        guard !ports.isEmpty else { throw JobFailure("NoRegion", "there is no region \(region)") }
        let answer = try self.retry { () throws(JobFailure) -> JSONValue? in
            let place = self.favourites[region, default: 0]
            let answer = self.exchange(request, ports[place % ports.count])
            let code = answer?.json.errorName
            guard let answer, answer.status < 500, code != "ThrottlingException" else {
                self.favourites[region] = place + 1
                return nil
            }
            guard let code else { return answer.json }
            throw JobFailure(code, answer.json.errorMessage ?? code)
        }
        guard let answer else {
            let text = "\(region) did not complete \(operation) within 30 s; see: atoll status"
            throw JobFailure("Unavailable", text, isPassing: true)
        }
        return answer
    }

    /// Calls a route on each node of a region, and returns the successful responses.
    func callAll<Request, Response>(
        _ route: Route<Request, Response>,
        _ request: Request,
        in region: String
    ) -> [(port: UInt16, response: Response)] {
        self.ports(of: region).compactMap { port in
            // A frozen node would cost each round all its patience.
            guard self.silentUntil[port] ?? .zero <= self.now else { return nil }
            let start = self.now
            let answer = self.call(route, request, port, milliseconds: 1_000)
            if answer == nil, self.now.since(start) > .milliseconds(900) {
                self.silentUntil[port] = self.now + .seconds(3)
            }
            return (try? answer?.get()).map { (port, $0) }
        }
    }

    /// Calls a route on one node; nil if there is no response that fits the route's type.
    func call<Request, Response>(
        _ route: Route<Request, Response>,
        _ request: Request,
        _ port: UInt16,
        milliseconds: Int
    ) -> Result<Response, APIError>? {
        let (target, body) = route.encode(request)
        let bytes = HTTPRequestBuilder.control(route.method.name, target, host: "127.0.0.1")
            .bytes(body: body?.serialized() ?? [])
        guard let (status, json) = self.exchange(bytes, port, milliseconds) else { return nil }
        guard status != 200 else { return try? .success(json.decoded()) }
        return .failure(APIError(status: status, body: json, from: "a node"))
    }

    private func exchange(
        _ request: [UInt8],
        _ port: UInt16,
        _ milliseconds: Int = JobContext.answerMilliseconds
    ) -> (status: Int, json: JSONValue)? {
        let kept = self.connections.removeValue(forKey: port)
        guard let connection = kept ?? (try? BlockingConnection(port: port)),
            let answer = try? connection.exchange(request, milliseconds)
        else { return nil }
        self.connections[port] = connection
        return answer
    }
}

extension JSONValue {
    /// A member of an order that a job cannot do without.
    func required<Value>(_ name: String, _ kind: KeyPath<JSONValue, Value?>) throws(JobFailure)
        -> Value
    {
        guard let value = self[name]?[keyPath: kind] else {
            throw JobFailure("BadOrder", "the job description lacks '\(name)'")
        }
        return value
    }
}
