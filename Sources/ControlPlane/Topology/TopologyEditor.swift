import JSON
import YAML

/// Adds a region to a cluster's copy of its topology file, or removes one from it.
///
/// The result is JSON, which is valid YAML. Its first line records the digest of the user's file,
/// so that a later start can tell whether the user has edited that file since.
public struct TopologyEditor {
    private static let originPrefix = "# edited-from: "

    private var file: JSONValue
    private var origin: String

    /// Fails if the text is not YAML.
    public init?(_ text: [UInt8]) {
        guard let root = try? YAMLParser.parseDocument(in: text) else { return nil }
        self.file = JSONValue(root)
        self.origin = Self.origin(of: text) ?? TopologyFiles.digest(text)
    }

    /// Whether `copy` is `original` with regions added or removed by an editor.
    public static func isEditedCopy(_ copy: [UInt8], of original: [UInt8]) -> Bool {
        self.origin(of: copy) == TopologyFiles.digest(original)
    }

    /// Adapts a cluster's copy of a shipped topology, which an earlier release may have written.
    ///
    /// A new release's text is no edit by the user, so added and removed regions persist. The
    /// copy's `durability` is dropped: no shipped file sets it, and the user did not choose it.
    public static func rebase(_ copy: [UInt8], onto shipped: [UInt8]) -> [UInt8] {
        guard self.origin(of: copy) != nil, var editor = Self(copy) else {
            let newline = UInt8(ascii: "\n")
            let lines = copy.split(separator: newline, omittingEmptySubsequences: false)
                .filter { !$0.elementsEqual("durability: process".utf8) }
            return Array(lines.joined(separator: [newline]))
        }
        editor.file["durability"] = .none
        editor.origin = TopologyFiles.digest(shipped)
        return Array(editor.text.utf8)
    }

    private static func origin(of text: [UInt8]) -> String? {
        guard text.starts(with: self.originPrefix.utf8) else { return nil }
        let line = text.dropFirst(self.originPrefix.utf8.count).prefix { $0 != UInt8(ascii: "\n") }
        return String(decoding: line, as: UTF8.self)
    }

    public var text: String {
        Self.originPrefix + self.origin + "\n" + self.file.prettyPrinted() + "\n"
    }

    private var regionNames: [String] {
        self.file.arrayMember("regions").compactMap(Self.name(ofRegion:))
    }

    private static func name(ofRegion entry: JSONValue) -> String? {
        (entry["name"] ?? entry).string
    }

    // MARK: Adding

    /// Appends a region; `roundTrip` is a duration such as `70ms`, to each of the other regions.
    public mutating func addRegion(_ name: String, nodes: Int, roundTrip: String? = nil) {
        if let roundTrip { self.setRoundTrip(roundTrip, from: name, to: self.regionNames) }
        let entry: JSONValue = ["name": .string(name), "nodes": .integer(nodes)]
        self.file["regions"] = .array(self.file.arrayMember("regions") + [entry])
    }

    /// Gives a region no delay to those regions for which the measurements have none.
    ///
    /// The measurements lack GovCloud, China and the newest regions.
    public mutating func addUnmeasuredRoundTrips(from region: String) {
        guard self.latencySource == "aws" else { return }
        let others = self.regionNames.filter {
            $0 != region && RegionLatencies.roundTripTime(from: region, to: $0) == nil
        }
        if !others.isEmpty { self.setRoundTrip("0ms", from: region, to: others) }
    }

    /// The value of `latency`, which has no default beside a round-trip matrix.
    private var latencySource: String? {
        let network = self.file["network"]
        return network?["latency"]?.string ?? (network?["round-trip"] == nil ? "aws" : nil)
    }

    private mutating func setRoundTrip(_ time: String, from region: String, to others: [String]) {
        var network = JSONValue.object(self.file["network"]?.members ?? [])
        var matrix = JSONValue.object(network["round-trip"]?.members ?? [])
        matrix[region] = .object(others.map { .init($0, .string(time)) })
        network["latency"] = self.latencySource.map { JSONValue.string($0) }
        network["round-trip"] = matrix
        self.file["network"] = network
    }

    // MARK: Removing

    /// Removes a region, and every setting that names it or one of its `nodes` in the file.
    public mutating func removeRegion(_ name: String, nodes: [String]) {
        let region = JSONValue.string(name)
        self.file.removeElements(of: "regions") { Self.name(ofRegion: $0) == name }
        if self.file["default-region"] == region { self.file["default-region"] = .none }
        for target in [name] + nodes { self.file["clocks"]?[target] = .none }
        self.file["global-endpoint"]?["weights"]?[name] = .none
        self.file["global-endpoint"]?.removeElements(of: "order") { $0 == region }
        self.file["network"]?.removeElements(of: "links") {
            $0["from"] == region || $0["to"] == region
        }
        self.file["network"]?["round-trip"]?[name] = .none
        for other in self.regionNames { self.file["network"]?["round-trip"]?[other]?[name] = .none }
    }
}

extension JSONValue {
    /// Converts YAML to JSON, which the topology reader accepts with strings for all scalars.
    fileprivate init(_ node: YAMLNode) {
        switch node.content {
        case .scalar(let text): self = node.isNull ? .null : .string(text)
        case .sequence(let elements): self = .array(elements.map { JSONValue($0) })
        case .mapping(let entries):
            self = .object(entries.map { Member($0.key, JSONValue($0.value)) })
        }
    }

    fileprivate mutating func removeElements(of member: String, where test: (JSONValue) -> Bool) {
        guard let elements = self[member]?.array else { return }
        self[member] = .array(elements.filter { !test($0) })
    }
}
