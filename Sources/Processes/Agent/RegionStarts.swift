import CommandKit
import ControlServer
import HTTPClient
import JSON
import Primitives
import Topology

/// Knows how often the other nodes of a region were started, and has them know that of its own.
///
/// A folder that was put back from a copy counts fewer, and its node, which has promised things
/// since, takes its data for damaged. On one machine the supervisor keeps this ledger.
@MainLoop final class RegionStarts {
    static let path = "/starts"

    private let settings: AgentSettings
    private let http: HTTPClient
    private let file: String
    private(set) var known: KnownStarts
    private var word: JSONValue = .null
    /// The ports of those who have not heard it yet.
    private var untold: [UInt16] = []
    private var isTelling = false

    init(_ settings: AgentSettings, _ folder: AgentFolder, _ http: HTTPClient) {
        self.settings = settings
        self.http = http
        self.file = folder.path + "/starts.json"
        self.known = KnownStarts((try? JSONValue(parsing: Files.read(self.file))) ?? [:])
    }

    /// Enters what another agent says.
    func take(_ word: JSONValue) -> ControlAnswer {
        guard let node = word["node"]?.string, self.settings.topology.node(named: node) != nil,
            let disk = word["disk"]?.string, let start = word["start"]?.uint64
        else { return .error(400, "has no such node") }
        var known = self.known
        known.take(UInt32(clamping: start), of: node, disk: disk)
        do throws(FileError) {
            try Files.keep(known.json.serialized(), in: self.file)
        } catch {
            return .error(500, error.description)
        }
        self.known = known
        return ControlAnswer(200, ["ok": true])
    }

    /// Tells the region what the data say, which must have served; again who has not heard it.
    func tell(_ folder: AgentFolder) async {
        guard let start = folder.start else { return }
        let own = self.settings.node
        let word: JSONValue = [
            "node": .string(own.name), "disk": .string(folder.word.disk), "start": .integer(start),
        ]
        if word != self.word {
            let ports = self.settings.agentPorts
            let others = self.settings.region.filter { $0 != Int(own.id.index) }
            (self.word, self.untold) = (word, others.map { ports[$0] })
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
