import Catalog
import DynamoAPI
import Primitives
import TestSupport
import Testing

@Suite("The record section of mappings") struct TriggerSectionTests {
    private static func record(_ changes: [TriggerChange]) -> TableRecord {
        var record = CatalogSamples.record("music", Requests.plain, .active)
        let time = WallTime(nanoseconds: 7)
        record.options.triggers = [[], changes].enumerated().map { number, changes in
            var settings = TriggerSettings()
            for change in [.function("f")] + changes { settings.apply(change) }
            return Trigger(UInt64(number), stream: time, .latest, settings, createdAt: time)
        }
        return record
    }

    @Test("the trigger section is omitted for settings that older nodes handle") func isUsed() {
        #expect(!Self.record([.onFailure("http://localhost:9000")]).hasSections)
        #expect(
            !Self.record([.tag([DynamoAPI.Tag(key: "k", value: "")]), .untag(keys: ["k"])])
                .hasSections
        )
    }

    @Test("the trigger section round-trips and matches its golden bytes") func golden() throws {
        let changes: [TriggerChange] = [
            .tag([DynamoAPI.Tag(key: "team", value: "red")]), .qualifiedFunction("f:live"),
            .onFailure("arn:aws:sqs:us-east-1:000000000000:q"),
            .filterKey("arn:aws:kms:us-east-1:000000000000:key/k"), .metrics(["EventCount"]),
        ]
        var samples: [[UInt8]] = []
        for record in changes.map({ Self.record([$0]) }) {
            var writer = ByteWriter(reserving: 256)
            record.encode(into: &writer)
            var reader = ByteReader(writer.bytes)
            #expect(record.hasSections)
            #expect(try TableRecord(decoding: &reader) == record)
            samples.append(writer.bytes)
        }
        let golden = GoldenBytes("trigger-section")
        #expect(try golden.differences(samples, from: FormatVersions.recordSections) == [])
    }
}
