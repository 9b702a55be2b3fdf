import Catalog
import DynamoAPI
import Primitives
import TestSupport
import Testing

@Suite("Stream policies") struct StreamPolicyTests {
    private static var record: TableRecord {
        var record = CatalogSamples.record("music")
        record.options[policyOf: CatalogSamples.stream.enabledAt] =
            ResourcePolicy(text: "{}", revision: 7)
        return record
    }

    private static func bytes(_ record: TableRecord) -> [UInt8] {
        var writer = ByteWriter()
        record.encode(into: &writer)
        return writer.bytes
    }

    @Test("stream policies are encoded as a format 17 section after the table record") func layout()
        throws
    {
        let plain = Self.bytes(CatalogSamples.record("music"))
        let section = try GoldenBytes("stream-policies").lines(of: FormatVersions.recordSections)[0]
        #expect(Self.bytes(Self.record) == [9] + plain + section)
        var reader = ByteReader([9] + plain + section)
        #expect(try TableRecord(decoding: &reader) == Self.record)
    }

    @Test("stream policies are not sent to other regions") func regional() {
        #expect(Self.record.hasSections)
        #expect(!Self.record.shared.hasSections)
    }
}
