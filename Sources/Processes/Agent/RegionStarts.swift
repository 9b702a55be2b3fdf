import CommandKit
import ControlAPI
import HTTPClient
import JSON
import Primitives
import Topology

/// Knows how often the other nodes of a region were started, and has them know that of its own.
///
/// A folder that was put back from a copy counts fewer, and its node, which has promised things
/// since, takes its data for damaged. On one machine the supervisor keeps this ledger.
@MainLoop final class RegionStarts {
    private let settings: AgentSettings
    private let http: HTTPClient
    private let file: String
    private(set) var known: KnownStarts
    private var word: AgentAPI.Start?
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
    func take(_ word: AgentAPI.Start) throws(APIError) -> Acknowledgment {
        guard self.settings.topology.node(named: word.node) != nil else {
            throw APIError(400, "has no such node")
        }
        var known = self.known
        known.take(UInt32(clamping: word.start), of: word.node, disk: word.disk)
        do throws(FileError) {
            try Files.keep(known.json.serialized(), in: self.file)
        } catch {
            throw APIError(500, error.description)
        }
        self.known = known
        return Acknowledgment()
    }

    /// Tells the region what the data say, which must have served; again who has not heard it.
    func tell(_ folder: AgentFolder) async {
        guard let start = folder.start else { return }
        let own = self.settings.node
        let word = AgentAPI.Start {
            ($0.node, $0.disk, $0.start) = (own.name, folder.word.disk, UInt64(start))
        }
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
            asked.map { AgentAPI.noteStart.request(word, port: $0) }
        )
        self.isTelling = false
        guard word == self.word else { return }
        self.untold = zip(asked, results).filter { $1.okJSON == nil }.map(\.0)
    }
}
