import Topology
import UserText
import YAML

/// Reads the topology that an experiment names, or that its own keys describe.
extension ExperimentReader {
    /// Agents cannot read an experiment, so `hosts` needs a topology file.
    static let topologyKeys = Topology.keys.filter { $0 != "hosts" }
    /// The topology keys that have their own syntax here, and that also override a named topology.
    private static let overridingKeys = ["replication", "capacity", "time"]

    /// Returns a topology of AWS regions with three nodes each and measured latencies.
    static func makeTopologyYAML(regions: [String]) -> [UInt8] {
        let list = regions.map { "\n  - " + TextEscaper.quoteForYAML($0) }.joined()
        return Array("regions:\(list)\nnetwork: {latency: aws}\n".utf8)
    }

    /// Returns the topology and its text, both without the overriding keys; nil if it has errors.
    mutating func readTopology(_ fields: YAMLFields) throws(TopologyError) -> (Topology, [UInt8])? {
        var entries = fields.entries.filter {
            Self.topologyKeys.contains($0.key) && !Self.overridingKeys.contains($0.key)
        }
        if let node = fields["topology"], fields["regions"] == nil {
            for entry in entries where entry.key != "name" {
                self.reportError(
                    line: entry.line,
                    "\(entry.key) requires regions; with topology, define it in the topology file"
                )
            }
            let name = self.readString(node, of: "topology", allowed: "a topology's name or file")
            guard let name else { return nil }
            let source = try self.sources.topology(named: name, near: self.path)
            return (source.topology, source.bytes)
        }
        if let node = fields["topology"] {
            self.reportError(line: node.line, "use regions or topology, not both")
        }
        if let index = entries.firstIndex(where: { $0.key == "regions" }) {
            let node = entries[index].value
            if node.text != nil { entries[index].value.content = .sequence([node]) }
        } else {
            let source = try self.sources.defaultTopology()
            guard !entries.isEmpty else { return (source.topology, source.bytes) }
            let regions = try Self.parseYAML(source.bytes, path: self.path).entries
                .filter { $0.key == "regions" }
            entries += try Self.parseYAML(Self.serialize(regions), path: self.path).entries
        }
        do throws(TopologyError) {
            var writer = LinePreservingWriter()
            writer.write(YAMLNode(line: 1, content: .mapping(entries)))
            let topology =
                try Topology(
                    yaml: Array(writer.text.utf8),
                    path: self.path,
                    defaultName: "experiment"
                )
            return (topology, Self.serialize(entries))
        } catch {
            for error in error.diagnostics { self.reportError(line: error.line, error.message) }
            return nil
        }
    }

    /// Returns one line for each key, so that comments and other keys do not affect the text.
    static func serialize(_ entries: [YAMLEntry]) -> [UInt8] {
        let lines = entries.map { entry in
            var writer = LinePreservingWriter(line: .max)
            writer.write(entry.value)
            return "\(entry.key): \(writer.text)\n"
        }
        return Array(lines.joined().utf8)
    }
}

/// Writes YAML in flow style with each value on its original line, so that errors name that line.
private struct LinePreservingWriter {
    /// The current line; a value of an earlier line is written here too.
    var line = 1
    var text = ""

    mutating func write(_ node: YAMLNode) {
        self.advance(to: node.line)
        switch node.content {
        case .scalar(let value): self.text += TextEscaper.quoteForYAML(value)
        case .sequence(let items):
            self.text += "["
            for (index, item) in items.enumerated() {
                if index > 0 { self.text += ", " }
                self.write(item)
            }
            self.text += "]"
        case .mapping(let entries):
            self.text += "{"
            for (index, entry) in entries.enumerated() {
                if index > 0 { self.text += ", " }
                self.advance(to: entry.line)
                self.text += TextEscaper.quoteForYAML(entry.key) + ": "
                self.write(entry.value)
            }
            self.text += "}"
        }
    }

    private mutating func advance(to line: Int) {
        guard line > self.line else { return }
        self.text += String(repeating: "\n", count: line - self.line) + " "
        self.line = line
    }
}
