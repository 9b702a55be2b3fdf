public import JSON

/// Redacts the strings of documents, and keeps their structure.
extension Redactor {
    /// Longer runs of letters are rare in Atoll's sentences.
    private static let ordinaryWordLengthMax = 14

    /// Redacts every string, and the members' names other than words, which a format may define.
    public func redact(_ json: JSONValue) -> JSONValue {
        guard !self.entries.isEmpty else { return json }
        switch json {
        case .string(let text): return .string(self.redact(text))
        case .array(let elements): return .array(elements.map { self.redact($0) })
        case .object(let members):
            return .object(
                members.map { member in
                    let isWord = member.name.allSatisfy(\.isLetter)
                    let name = isWord ? member.name : self.redact(member.name)
                    return JSONValue.Member(name, self.redact(member.value))
                }
            )
        case .null, .bool, .number: return json
        }
    }

    /// Returns a report without the withheld values, except those that are Atoll's own words.
    ///
    /// With `--set MODE=failed`, the report must keep its sentences and its enums. An ordinary word
    /// therefore stays if only the members in `sentences` have it, and any text stays if the
    /// report's type needs it. The result includes the redactor that was applied.
    public func redact<Report: Codable>(report: Report, sentences: Set<String>)
        -> (report: Report, applied: Redactor)
    {
        guard !self.entries.isEmpty else { return (report, self) }
        let json = JSONValue(encoding: report)
        let all = Self.joinStrings(of: json, omitting: [])
        let quoted = Self.joinStrings(of: json, omitting: sentences)
        let candidates = self.entries.filter {
            !Self.isOrdinaryWord($0.text) || !$0.ranges(in: quoted).isEmpty
        }
        var found = candidates.filter { !$0.ranges(in: all).isEmpty }
        guard !found.isEmpty else { return (report, Redactor(entries: candidates)) }
        func apply(_ entries: [Entry]) -> Report? {
            try? Redactor(entries: entries).redact(json).decoded()
        }
        if let result = apply(found) { return (result, Redactor(entries: candidates)) }
        let needed = found.filter { apply([$0]) == nil }
        found.removeAll(where: needed.contains)
        guard let result = apply(found) else {
            preconditionFailure("\(Report.self) cannot be decoded from its own JSON")
        }
        return (result, Redactor(entries: candidates.filter { !needed.contains($0) }))
    }

    private static func isOrdinaryWord(_ text: String) -> Bool {
        text.utf8.count <= self.ordinaryWordLengthMax
            && text.allSatisfy { $0.isASCII && $0.isLowercase }
    }

    /// Returns a document's strings, and the names that redaction may change, one on each line.
    private static func joinStrings(of json: JSONValue, omitting names: Set<String>) -> [UInt8] {
        var (bytes, pending) = ([UInt8](), [json])
        while let value = pending.popLast() {
            if let text = value.string { bytes += (text + "\n").utf8 }
            pending += value.array ?? []
            for member in value.members ?? [] where !names.contains(member.name) {
                if !member.name.allSatisfy(\.isLetter) { pending.append(.string(member.name)) }
                pending.append(member.value)
            }
        }
        return bytes
    }
}
