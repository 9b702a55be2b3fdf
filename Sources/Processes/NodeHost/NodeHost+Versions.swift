import EventLoop
import JSON
import NodeCore
import Primitives
import Topology

/// What a supervisor needs to restart nodes one by one, with another binary.
extension NodeHost {
    private static let reliefMillisecondsMax: UInt64 = 600_000

    /// Which binary this is, and how it gets on with the other nodes.
    var program: JSONValue {
        let formats = self.network.terms.own
        let agreed = self.topology.nodes.compactMap { node -> JSONValue? in
            guard let format = self.network.format(with: node.id) else { return nil }
            return ["node": .string(node.name), "format": .integer(format)]
        }
        return [
            "build": .string(self.options.build),
            "formats": [
                "oldest": .integer(formats.oldest), "written": .integer(formats.written),
                "newest": .integer(formats.newest),
            ],
            "agreed": .array(agreed), "refusals": .integer(self.network.refusals.count),
            "lastRefusal": self.network.refusals.last.map { .string($0) } ?? .null,
        ]
    }

    /// Answers `POST /_atoll/relief` with `{"node", "ms"}`: for so long that node is to lead
    /// nothing.
    ///
    /// The answer tells how many groups this one leads still.
    func relieve(_ body: JSONValue) throws(ControlFault) -> JSONValue {
        guard let node = self.topology.node(named: body["node"]?.string ?? ""),
            let span = body["ms"]?.uint64, span <= Self.reliefMillisecondsMax
        else {
            let form = "the body must be {\"node\", \"ms\"}, for ten minutes at most"
            throw ControlFault(400, form)
        }
        let until = self.now + .milliseconds(span)
        self.take(.relieve(node.id, until: until))
        return ["leading": .integer(self.turns.node.transferableCount)]
    }
}
