import DataCommands
import ImportSources
import Testing

@Suite("Import warnings") struct ImportWarningTests {
    private func warnings(_ values: [String], keysMax: Int = 100) throws -> [String] {
        let file = try TextFile("id,a\n" + values.map { $0 + ",x\n" }.joined(), ending: "csv")
        defer { withExtendedLifetime(file) {} }
        let source = try FileFormat.csv.openSource(try ImportInput(file.path), csv: .init())
        let yaml = "table: shop\nkey: {pk: string}\nfrom: {rows: {add: {pk: 'n#{id:3}'}}}\n"
        let mapping = try ImportMapping(yaml: Array(yaml.utf8), path: "m.yaml", for: source)
        let converter = RowConverter(mapping, for: source)
        var statistics = ImportStatistics(source, keysMax: keysMax)
        try source.forEachRow { statistics.convertAndCountRow($0, with: converter) != nil }
        return statistics.warnings
    }

    @Test("the first value that padding cannot sort is named", arguments: ["-5", "1.5", "1000"])
    func padding(value: String) throws {
        let found = try self.warnings(["999", value, "-7"])
        #expect(found.count == 1)
        #expect(
            found.first?.hasPrefix("{id:3} of rows may not sort in numeric order: line 3") == true
        )
    }

    @Test("the first key that is not checked for duplicates is named") func untrackedKeys() throws {
        #expect(try self.warnings(["0", "999", "0"], keysMax: 2) == [])
        let found = try self.warnings(["1", "2", "3", "3"], keysMax: 2)
        #expect(found.count == 1)
        let start = "only the first 2 keys are checked for duplicates; from line 4 on"
        #expect(found.first?.hasPrefix(start) == true)
    }
}
