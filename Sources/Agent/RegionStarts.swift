import Fleet
import HTTP
import Primitives
import Topology

/// Knows how often the other nodes of a region were started, and has them know that of its own.
///
/// A folder that was put back from a copy counts fewer, and its node, which has promised things
/// since, takes its data for damaged. On one machine the supervisor keeps this ledger.
@FleetLoop final class RegionStarts {
    static let path = "/starts"

    private let settings: AgentSettings
    private let http: HTTPClient
    private let file: String
    /// By node: the name of its disk, and the last start or stop that was seen there.
    private(set) var ledger: JSONValue
    private var word: JSONValue = .null
    /// The ports of those who have not heard it yet.
    private var untold: [UInt16] = []
    private var isTelling = false

    init(_ settings: AgentSettings, _ folder: AgentFolder, _ http: HTTPClient) {
        self.settings = settings
        self.http = http
        self.file = folder.path + "/starts.json"
        self.ledger = (try? JSONValue(parsing: Files.read(self.file))) ?? [:]
    }

    /// The greatest that any of these ledgers has of a node's disk; zero where none has.
    static func lastStart(of node: String, disk: String, in ledgers: [JSONValue]) -> UInt64 {
        ledgers.compactMap { $0[node] }.filter { $0["disk"]?.string == disk }
            .compactMap { $0["start"]?.uint64 }.max() ?? 0
    }

    /// Enters what another agent says.
    func take(_ word: JSONValue) -> ControlAnswer {
        guard let node = word["node"]?.string, self.settings.topology.node(named: node) != nil
        else { return .error(400, "has no such node") }
        var ledger = self.ledger
        ledger[node] = ["disk": word["disk"] ?? .null, "start": word["start"] ?? .null]
        do throws(FileError) {
            try Files.write(ledger.serialized(), to: self.file)
        } catch {
            return .error(500, error.description)
        }
        self.ledger = ledger
        return ControlAnswer(200, ["ok": true])
    }

    /// Tells the region what the data say, which must have served; again who has not heard it.
    func tell(_ folder: AgentFolder) async {
        guard let start = folder.start else { return }
        let (own, topology) = (self.settings.node, self.settings.topology)
        let word: JSONValue = [
            "node": .string(own.name), "disk": .string(folder.word.disk), "start": .integer(start),
        ]
        if word != self.word {
            let ports = self.settings.agentPorts
            let others = topology.region(own.region).nodes.filter { $0 != own.id }
            (self.word, self.untold) = (word, others.map { ports[Int($0.index)] })
        } else if self.isTelling {
            return
        }
        self.isTelling = true
        let asked = self.untold
        let results = await self.http.gather(
            asked.map { .init("POST", Self.path, port: $0, body: word) }
        )
        self.isTelling = false
        guard word == self.word else { return }
        self.untold = zip(asked, results).filter { (try? $1.get())?.status != 200 }.map(\.0)
    }
}
