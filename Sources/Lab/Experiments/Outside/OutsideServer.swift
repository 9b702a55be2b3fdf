import CommandKit
import EventLoop
import ExperimentMetrics
import Functions
import HTTP
import JSON
import Journeys
import Primitives

/// Stands for one outside service: it records every call, and responds with an ID.
///
/// Each region has its own port, which identifies the caller's region. No fault affects the ports.
final class OutsideServer {
    let settings: OutsideSettings
    private(set) var log: OutsideCallLog
    private let loop: EventLoop
    private var servers: [String: RequestServer] = [:]
    private let seed = UInt64.random(in: 0...UInt64.max)

    private static let bodyBytesMax = 1 << 20
    /// A longer key is stored as its start and a hash.
    private static let keyBytesMax = 128

    init(_ settings: OutsideSettings, regions: [String], on loop: EventLoop) throws(ClusterError) {
        self.settings = settings
        self.log = OutsideCallLog(settings.service)
        self.loop = loop
        for region in regions {
            do throws(LoopError) {
                let server = try RequestServer(on: loop, bodyBytesMax: Self.bodyBytesMax) {
                    [weak self] in self?.serve($0, $1, from: region)
                }
                server.onInvalidRequest = { [weak self] in self?.log.rejected += 1 }
                self.servers[region] = server
            } catch {
                self.stop()
                throw ClusterError(error.description, hint: "Check open files: ulimit -n")
            }
        }
    }

    /// The URL for the copies of each region.
    var urls: [String: String] { self.servers.mapValues { "http://127.0.0.1:\($0.port)" } }

    func stop() {
        for server in self.servers.values { server.close() }
        self.servers = [:]
    }

    private func serve(_ request: IncomingRequest, _ pending: PendingResponse, from region: String)
    {
        let call = OutsideCall(
            region: region,
            time: self.loop.now,
            key: Self.readKey(at: self.settings.once, in: request),
            idempotencyKey: Self.readKey(at: self.settings.idempotent, in: request)
        )
        self.log.append(call)
        // The ID is a hash, so a repeated idempotency key gets the same one without any state.
        let number = self.log.calls.count + self.log.unrecorded
        let source = call.idempotencyKey.map { "key \($0)" } ?? "call \(number)"
        let id = String(XXHash64.hash(Array(source.utf8), seed: self.seed), radix: 16)
        pending.respond(OutgoingResponse(200, json: ["id": .string("\(self.settings.name)-\(id)")]))
    }

    /// Returns the value at a path of a JSON or form body, or nil if it is absent or empty.
    ///
    /// JSON is tried first, because many clients label any body as a form.
    private static func readKey(at path: JSONPath?, in request: IncomingRequest) -> String? {
        guard let path else { return nil }
        var text: String?
        if let document = try? JSONValue(parsing: request.body) {
            text = path.text(in: document)
        } else if request.header("content-type")?.lowercased().contains("x-www-form-urlencoded")
            == true
        {
            let (fields, name) = (
                PercentCoding.parseQueryParameters(in: request.body[...]), path.formName
            )
            text = fields.first { $0.name == name }?.value
        }
        guard let text, !text.isEmpty else { return nil }
        guard text.utf8.count > self.keyBytesMax else { return text }
        return String(decoding: text.utf8.prefix(self.keyBytesMax), as: UTF8.self) + "…"
            + String(XXHash64.hash(Array(text.utf8)), radix: 16)
    }
}
