import DynamoAPI
import Fuzzing
import Testing

/// Keeps the harnesses of `scripts/fuzz` alive between its runs.
@Suite("Fuzzers") struct SeedTests {
    /// Global tables of 2017 are refused whatever is asked.
    private static func isWithdrawn(_ seed: [UInt8]) -> Bool {
        String(decoding: seed.prefix { $0 != 0x20 }, as: UTF8.self).contains("GlobalTable")
    }

    @Test(
        "fuzz seeds are accepted, and past findings no longer crash",
        arguments: Harness.all.map(\.name)
    )
    func inputs(name: String) throws {
        let harness = try #require(Harness.all.first { $0.name == name })
        let seeds = harness.seeds
        #expect(!seeds.isEmpty)
        for seed in seeds where !Self.isWithdrawn(seed) {
            #expect(throws: Never.self, "\(String(decoding: seed, as: UTF8.self))") {
                try harness.run(seed)
            }
        }
        for find in harness.finds { try? harness.run(find) }
    }

    @Test func everyOperationHasASeed() {
        let seeds = Harness.all.filter { $0.name.hasSuffix("-request") }.flatMap(\.seeds)
        let names = seeds.map { String(decoding: $0.prefix { $0 != 0x20 }, as: UTF8.self) }
        #expect(Set(OperationRegistry.all.map(\.name)).subtracting(names) == [])
    }
}
