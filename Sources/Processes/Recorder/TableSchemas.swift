import DynamoAPI
import EventLoop
import HTTP
import HTTPClient
import JSON

/// The keys of the tables whose items requests name: a put does not say which of its attributes are
/// the key, so a node is asked once per table and region.
final class TableSchemas {
    enum Finding {
        case known(TableKeys)
        /// The region has no such table.
        case absent
        /// No node said anything.
        case unreachable
    }

    private struct Place: Hashable {
        var region: String
        var table: String
    }

    private let loop: EventLoop
    private var known: [Place: TableKeys] = [:]
    private var waiting: [Place: [(Finding) -> Void]] = [:]
    /// Tables that are remembered; with more, all are looked up anew.
    private static let knownMax = 10_000
    /// With one node.
    private static let patience: UInt64 = 1_000_000_000

    init(on loop: EventLoop) { self.loop = loop }

    func keys(_ table: String, _ region: String) -> TableKeys? {
        self.known[Place(region: region, table: table)]
    }

    /// A table was made, changed or dropped in a region: its name may mean another table there now.
    func forget(_ table: String, in region: String) {
        self.known[Place(region: region, table: table)] = nil
    }

    /// Asks the region's nodes, one after another until one knows.
    func find(
        _ table: String,
        _ region: String,
        _ ports: [UInt16],
        _ done: @escaping (Finding) -> Void
    ) {
        let place = Place(region: region, table: table)
        self.waiting[place, default: []].append(done)
        guard self.waiting[place]?.count == 1 else { return }
        self.ask(ports[...], of: table) { finding in
            if case .known(let keys) = finding {
                if self.known.count >= Self.knownMax { self.known.removeAll() }
                self.known[place] = keys
            }
            for done in self.waiting.removeValue(forKey: place) ?? [] { done(finding) }
        }
    }

    private func ask(
        _ ports: ArraySlice<UInt16>,
        of table: String,
        _ done: @escaping (Finding) -> Void
    ) {
        guard let port = ports.first else { return done(.unreachable) }
        let body: JSONValue = ["TableName": .string(table)]
        let question = HTTPRequestBuilder.amazonJSON(
            ServiceOperation.describeTable.target,
            host: "127.0.0.1"
        )
        let request = question.bytes(body: body.serialized())
        self.loop.exchange(request, port: port, timeout: Self.patience) {
            if let finding = (try? $0.get()).flatMap(Self.finding) { return done(finding) }
            self.ask(ports.dropFirst(), of: table, done)
        }
    }

    /// Returns nil if the response does not say whether the table exists.
    private static func finding(_ response: ReceivedResponse) -> Finding? {
        guard let json = response.json else { return nil }
        if response.status == 200, let keys = TableKeys(json["Table"]) { return .known(keys) }
        return json.errorName == "ResourceNotFoundException" ? .absent : nil
    }
}
