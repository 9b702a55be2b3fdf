/// Parses the `injected` object of a fault line.
extension HistoryLineParser {
    /// Every list is required, because a missing one would make the fault look harmless.
    mutating func parseFault() throws(HistoryLineError) -> RecordedFault {
        var fault = RecordedFault(.other, in: [])
        let required = [
            "kind", "regions", "wholeRegions", "downRegions", "nodes", "links", "copies",
            "cacheNodes", "wipes", "membership",
        ]
        try self.parseObject("injected", with: required) { parser, name throws(HistoryLineError) in
            switch name {
            case "kind": fault.kind = try parser.parseKeyword(name)
            case "shape": fault.shape = try parser.parseKeyword(name)
            case "regions": fault.regions = try parser.parseNames(name)
            case "wholeRegions": fault.wholeRegions = try parser.parseNames(name)
            case "downRegions": fault.downRegions = try parser.parseNames(name)
            case "nodes": fault.nodes = try parser.parseNames(name)
            case "copies": fault.copies = try parser.parseNames(name)
            case "cacheNodes": fault.cacheNodes = try parser.parseNames(name)
            case "wipes": fault.wipes = try parser.parseBool("\"wipes\"")
            case "links":
                try parser.parseArray(name) { parser throws(HistoryLineError) in
                    fault.links.append(try parser.parseLinks())
                }
            case "membership":
                try parser.parseArray(name) { parser throws(HistoryLineError) in
                    fault.membership.append(try parser.parseRegion())
                }
            default: try parser.skipValue(depth: 2)
            }
        }
        guard fault.kind != .regionDown || fault.shape != nil else {
            throw HistoryLineError("\"shape\" is missing from \"injected\"")
        }
        return fault
    }

    private mutating func parseLinks() throws(HistoryLineError) -> RecordedFault.Links {
        var links = RecordedFault.Links(sources: [], destinations: [])
        let required = ["sources", "destinations"]
        try self.parseObject("links", with: required) { parser, name throws(HistoryLineError) in
            switch name {
            case "sources": links.sources = try parser.parseNames(name)
            case "destinations": links.destinations = try parser.parseNames(name)
            default: try parser.skipValue(depth: 4)
            }
        }
        return links
    }

    private mutating func parseRegion() throws(HistoryLineError) -> RecordedFault.Region {
        var region = RecordedFault.Region(name: "", nodes: [])
        let keys = ["name", "nodes"]
        try self.parseObject("membership", with: keys) { parser, name throws(HistoryLineError) in
            switch name {
            case "name": region.name = try parser.parseText("\"name\" as a string")
            case "nodes": region.nodes = try parser.parseNames(name)
            default: try parser.skipValue(depth: 4)
            }
        }
        return region
    }

    private mutating func parseObject(
        _ label: String,
        with required: [String],
        member: (inout Self, String) throws(HistoryLineError) -> Void
    ) throws(HistoryLineError) {
        var seen: Set<String> = []
        try self.expectByte(UInt8(ascii: "{"), description: "an object in \"\(label)\"")
        repeat {
            let name = try self.parseText("a field name in \"\(label)\"")
            guard seen.insert(name).inserted else {
                throw HistoryLineError("\"\(name)\" appears twice in \"\(label)\"")
            }
            try self.expectByte(UInt8(ascii: ":"), description: "\":\"")
            try member(&self, name)
        } while try self.consumeSeparator(orEnd: UInt8(ascii: "}"))
        if let name = required.first(where: { !seen.contains($0) }) {
            throw HistoryLineError("\"\(name)\" is missing from \"\(label)\"")
        }
    }

    private mutating func parseArray(
        _ label: String,
        element: (inout Self) throws(HistoryLineError) -> Void
    ) throws(HistoryLineError) {
        try self.expectByte(UInt8(ascii: "["), description: "\"\(label)\" as a list")
        if self.consumeIfPresent(UInt8(ascii: "]")) { return }
        repeat { try element(&self) } while try self.consumeSeparator(orEnd: UInt8(ascii: "]"))
    }

    private mutating func parseNames(_ label: String) throws(HistoryLineError) -> [String] {
        var names: [String] = []
        try self.parseArray(label) { parser throws(HistoryLineError) in
            names.append(try parser.parseText("a string in \"\(label)\""))
        }
        return names
    }

    private mutating func parseKeyword<Value: RawRepresentable<String> & CaseIterable>(
        _ label: String
    ) throws(HistoryLineError) -> Value {
        let word = try self.parseText("\"\(label)\" as a string")
        if let value = Value(rawValue: word) { return value }
        let known = Value.allCases.map { $0.rawValue }.joined(separator: ", ")
        throw HistoryLineError("unknown fault \(label) \"\(word)\"; \(label)s are \(known)")
    }

    private mutating func parseText(_ expected: String) throws(HistoryLineError) -> String {
        let range = try self.parseString(expected)
        return String(decoding: self.text[range], as: UTF8.self)
    }
}
