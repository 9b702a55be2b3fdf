import History
import Testing

@Suite("Regions are added and removed within a history") struct RegionChangeTests {
    private static let header =
        #"{"type":"history","format":1,"host":"gateway","regions":["us","eu"]}"# + "\n"
    private static let drop = #"{"type":"drop","region":"eu","table":"t","monotonic":5}"# + "\n"
    private static let stamp = #"{"type":"ok","id":1,"stamp":[9,2],"monotonic":7}"# + "\n"

    private static func regions(_ names: String...) -> String {
        let list = names.map { "\"\($0)\"" }.joined(separator: ",")
        return #"{"type":"regions","regions":[\#(list)],"monotonic":6}"# + "\n"
    }

    /// Returns the regions of the file's `drop` lines.
    @discardableResult
    private func read(_ text: String, with reader: inout HistoryReader) throws -> [RegionRank] {
        var ranks: [RegionRank] = []
        try reader.parseChunk(Array(text.utf8)) { event, _ in
            if case .replicaDeletion(let deletion) = event { ranks.append(deletion.region) }
        }
        return ranks
    }

    @Test("a name refers to the latest list of its own file") func names() throws {
        let text = Self.header + Self.drop + Self.regions("us", "eu#1", "eu") + Self.drop
        #expect(try History(parsing: Array(text.utf8)).encoded() == Array(text.utf8))
        var first = HistoryReader()
        #expect(try self.read(text, with: &first) == [1, 2])
        // A node's file may be empty, or have a new region's timestamp before that region's name.
        var second = HistoryReader(continuing: HistoryReader(continuing: first))
        #expect(try self.read(Self.header + Self.stamp + Self.drop, with: &second) == [1])
        #expect(second.names.regions == ["us", "eu#1", "eu"])
    }

    @Test(
        "a list that gives a rank to another region is rejected",
        arguments: [regions("eu", "us"), regions("us", "eu#2"), regions("us", "ap", "eu")]
    )
    func otherRanks(line: String) {
        let error = HistoryError(line: 2, #""regions" differ from those of earlier lines"#)
        #expect(throws: error) { try History(parsing: Array((Self.header + line).utf8)) }
    }

    @Test("only a reader that skips lines accepts regions that no list names") func skipped() throws
    {
        let text =
            Self.header + Self.stamp + #"{"type":"drop","region":"ap","table":"t","monotonic":5}"#
            + "\n"
        #expect(throws: HistoryError.self) { try History(parsing: Array(text.utf8)) }
        var reader = HistoryReader.skippingLines()
        let ranks = try self.read(text, with: &reader)
        #expect(ranks.map { reader.names.displayName(region: $0) } == ["ap"])
    }
}
