import CommandKit
import Primitives
import Topology
import YAML

extension TopologySource {
    /// The same cluster on these hosts, with its name written out: a copy has another file name.
    ///
    /// The text is made from the file's values and not from its lines, which may have any style.
    func placed(_ host: (Topology.Node) -> String) throws(ClusterError) -> TopologySource {
        guard case .mapping(let entries) = (try? YAMLParser.document(in: self.bytes))?.content
        else { preconditionFailure("a topology is a mapping") }
        // What was chosen for one machine does not reckon with hosts that lose their power.
        let dropped = ["name", "hosts"] + (self.topology.hasHosts ? [] : ["durability"])
        let kept = entries.filter { !dropped.contains($0.key) }
        let text = """
            \(Manifest.mark)
            name: \(self.topology.name)
            \(kept.lines(Self.block))
            hosts:
            \(self.topology.nodes.lines { "  \($0.name): \(host($0))" })

            """
        do throws(TopologyError) {
            return try TopologySource(yaml: Array(text.utf8), path: self.topology.path)
        } catch {
            // Without lines, which are those of a text that nobody has seen.
            let faults = error.faults.lines { "\($0.path): \($0.message)" }
            throw ClusterError(faults, hint: "An export gives every node a host.")
        }
    }

    /// A key, and a line for each thing that it holds.
    private static func block(_ entry: YAMLEntry) -> String {
        switch entry.value.content {
        case .sequence(let items) where !items.isEmpty:
            "\(entry.key):\n" + items.lines { "  - " + self.flow($0) }
        case .mapping(let entries) where !entries.isEmpty:
            "\(entry.key):\n" + entries.lines { "  " + self.flow($0) }
        case .scalar, .sequence, .mapping: self.flow(entry)
        }
    }

    private static func flow(_ entry: YAMLEntry) -> String {
        self.scalar(entry.key) + ": " + self.flow(entry.value)
    }

    private static func flow(_ node: YAMLNode) -> String {
        switch node.content {
        case .scalar(let text): self.scalar(text)
        case .sequence(let items): "[" + items.map { self.flow($0) }.joined(separator: ", ") + "]"
        case .mapping(let all): "{" + all.map { self.flow($0) }.joined(separator: ", ") + "}"
        }
    }

    /// In ASCII and on one line, so that it can stand in a block of another YAML file.
    private static func scalar(_ text: String) -> String {
        if PlainName.isPlain(text, marks: "._+-%"), !["", "-"].contains(text), text.first != "%" {
            return text
        }
        let escaped = text.unicodeScalars.map { scalar in
            if PlainName.isPlain(String(scalar), marks: "._+-%:/ ") { return String(scalar) }
            let digits = String(scalar.value, radix: 16)
            return "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
        }
        return "\"" + escaped.joined() + "\""
    }
}
