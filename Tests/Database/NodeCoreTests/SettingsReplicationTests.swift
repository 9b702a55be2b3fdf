import Catalog
import DynamoAPI
import Primitives
import TestSupport
import Testing

@Suite("A table's settings replication mode") struct SettingsReplicationTests {
    @Test("the settings replication mode is stored in a section that stays in its region")
    func section() throws {
        let plain = CatalogSamples.record("music", Requests.plain, .active)
        let sections = try GoldenBytes("settings-replication").lines(
            of: FormatVersions.recordSections
        )
        try #require(sections.count == SettingsReplicationMode.allCases.count)
        for (mode, section) in zip(SettingsReplicationMode.allCases, sections) {
            var record = plain
            record.options.settingsReplication = mode
            let bytes = record.encoded
            #expect(bytes == [9] + plain.encoded + section)
            var reader = ByteReader(bytes)
            #expect(try TableRecord(decoding: &reader) == record)
            #expect(!record.shared.hasSections)
        }
    }
}
