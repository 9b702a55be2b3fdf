import Authorization
import DynamoAPI
import EventLoop
import Gateway
import Glibc
import JSON
import Primitives
import Topology

/// Answers `atoll policy explain`: of the latest refusal, or of a request that is not sent.
final class Explainer {
    private let keys: KeysFile
    private let tables: TableWatch
    /// How a request that is not sent is taken to come.
    private let isSecure: Bool
    /// With the policies and facts of its time.
    private var latest: (hearing: Hearing, identity: Identity)?

    init(keys: KeysFile, tables: TableWatch, isSecure: Bool) {
        self.isSecure = isSecure
        self.keys = keys
        self.tables = tables
    }

    func note(_ refused: Hearing, of identity: Identity) { self.latest = (refused, identity) }

    /// The question is empty, or has `as`, `operation`, `request` and perhaps `region`.
    func answer(
        _ question: JSONValue,
        _ regions: RegionDirectory,
        reply: @escaping (Int, JSONValue) -> Void
    ) {
        func refuse(_ text: String) { reply(400, ["error": .string(text)]) }
        guard let name = question["as"]?.string else {
            guard let (hearing, identity) = self.latest else {
                return refuse("no policy has denied a request since the gateway started")
            }
            return reply(200, hearing.explanation(for: identity))
        }
        guard let identity = self.keys.keyring.identity(named: name) else {
            return refuse("there is no user, role or key \(name)")
        }
        let wanted = question["operation"]?.string ?? ""
        guard let operation = Registry.all.first(where: { $0.name == wanted }) else {
            let hint = Suggestion.clause(
                for: wanted,
                among: Registry.all.map(\.name),
                otherwise: ""
            )
            return refuse("there is no operation \(wanted)\(hint)")
        }
        let region = question["region"]?.string ?? regions.names[0]
        guard regions.names.contains(region) else { return refuse("there is no region \(region)") }
        let body = (question["request"] ?? [:]).serialized()
        let call: Call
        do throws(ServiceError) {
            call = try Call(operation, body: body.indices, in: body, region: region)
        } catch {
            return refuse("the request is rejected before policy evaluation: \(error.message)")
        }
        self.tables.facts(of: call.places, regions) { tables, isKnown in
            guard isKnown else {
                return reply(503, ["error": "no node of the table's region is responding"])
            }
            let now = WallTime(nanoseconds: readClock(CLOCK_REALTIME))
            let circumstances = Circumstances(
                now: now,
                address: "127.0.0.1",
                userAgent: nil,
                isSecure: self.isSecure
            )
            reply(200, Hearing(call, tables: tables, circumstances).explanation(for: identity))
        }
    }
}
