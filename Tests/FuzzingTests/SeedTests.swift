import DynamoAPI
import Fuzzing
import Primitives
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

    /// These parsers read every customer's call, so each test run fuzzes them briefly.
    @Test(arguments: ["router-request", "router-response", "cookies"], [1, 2] as [UInt64])
    func mutatedSeeds(name: String, seed: UInt64) throws {
        let harness = try #require(Harness.all.first { $0.name == name })
        let seeds = harness.seeds
        var random = SplitMix64(seed: seed)
        let inputs = 5_000
        let accepted = (0..<inputs).count { _ in
            var input = seeds.randomElement(using: &random)!
            for _ in 0...Int.random(in: 0...2, using: &random) {
                let other = seeds.randomElement(using: &random)!
                let start = Int.random(in: 0...input.count, using: &random)
                let end = min(input.count, start + Int.random(in: 0...3, using: &random))
                let piece = other.dropFirst(Int.random(in: other.indices, using: &random))
                    .prefix(
                        Int.random(in: 0...(Bool.random(using: &random) ? 2 : 40), using: &random)
                    )
                input.replaceSubrange(start..<end, with: piece)
            }
            return (try? harness.run(input)) != nil
        }
        // The harness traps on a wrong result. These bounds show that both paths were exercised.
        #expect((inputs / 10..<inputs * 9 / 10).contains(accepted))
    }

    @Test func everyOperationHasASeed() {
        let seeds = Harness.all.filter { $0.name.hasSuffix("-request") }.flatMap(\.seeds)
        let names = seeds.map { String(decoding: $0.prefix { $0 != 0x20 }, as: UTF8.self) }
        #expect(Set(OperationRegistry.all.map(\.name)).subtracting(names) == [])
    }
}
