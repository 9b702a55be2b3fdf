import Primitives
import Testing
import Topology

@Suite("quantities")
struct QuantityTests {
    @Test(
        "durations are exact nanoseconds",
        arguments: [
            ("70ms", 70_000_000), ("1.5s", 1_500_000_000), ("250us", 250_000), ("7ns", 7),
            ("0ms", 0), ("2m", 120_000_000_000), ("1h", 3_600_000_000_000), ("0.1us", 100),
            ("69.65ms", 69_650_000), ("0.000000001s", 1), ("01ms", 1_000_000),
            ("1.50000000000000000000000s", 1_500_000_000), ("18446744073709551615ns", UInt64.max),
            ("5 ms", 5_000_000), ("5\u{A0}ms", 5_000_000), (".5ms", 500_000), ("5µs", 5_000),
            ("1m30s", 90_000_000_000), (" 1 h 30 min ", 5_400_000_000_000), ("70msec", 70_000_000),
            ("2 days", 172_800_000_000_000), ("1s5ms", 1_005_000_000),
        ] as [(String, UInt64)]
    )
    func durations(text: String, nanoseconds: UInt64) throws {
        #expect(try UnitValueParser.parseDuration(text) == nanoseconds)
    }

    @Test(
        "an invalid duration is rejected with the cause",
        arguments: [
            ("70", .missingUnit), ("0", .missingUnit), ("1.5", .missingUnit), ("", .malformed),
            ("ms", .malformed), ("-5ms", .malformed), ("+5ms", .malformed), ("1m30", .missingUnit),
            ("1.ms", .malformed), ("1m30m", .malformed), ("1.2.3ms", .malformed),
            ("1e3ms", .unknownUnit("e")), ("1 000ms", .malformed), ("1,5s", .malformed),
            ("70MS", .unknownUnit("MS")), ("5%", .unknownUnit("%")),
            ("1 month", .unknownUnit("month")),
            ("1m-30s", .malformed), ("213503d24h", .tooLarge),
            ("0.5ns", .tooFine), ("0.0000001ms", .tooFine), ("1.0000000000000000001s", .tooFine),
            ("18446744073709551616ns", .tooLarge), ("99999999999999999999s", .tooLarge),
            ("18446744073709551615s", .tooLarge), ("18446744073.709551616s", .tooLarge),
        ] as [(String, QuantityError)]
    )
    func refusedDurations(text: String, error: QuantityError) {
        #expect(throws: error) { try UnitValueParser.parseDuration(text) }
    }

    @Test("every spelling of a duration gives its value", arguments: 1...20 as ClosedRange<UInt64>)
    func spellings(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let units: [(names: [String], milliseconds: UInt64)] = [
            (["d", "day", "days"], 86_400_000), (["h", "hr", "hrs", "hour", "hours"], 3_600_000),
            (["m", "min", "mins", "minutes"], 60_000), (["s", "sec", "secs", "seconds"], 1_000),
            (["ms", "msec", "milliseconds"], 1),
        ]
        func pick(_ texts: [String]) -> String { texts[Int(random.next() % UInt64(texts.count))] }
        for _ in 0..<50 {
            var (text, expected) = ("", 0 as UInt64)
            for unit in units where text.isEmpty && unit.milliseconds == 1 || pick(["", "x"]) != ""
            {
                let count = random.next() % 100
                text += "\(count)" + pick(["", " ", "\t"]) + pick(unit.names) + pick(["", " "])
                expected += count * unit.milliseconds * 1_000_000
            }
            #expect(try UnitValueParser.parseDuration(text) == expected, "\(text)")
            let words = UnitValueParser.splitWords(
                of: "--for \(text) --count 3 days",
                joiningAfter: ["--for"]
            )
            #expect(words.dropFirst(2) == ["--count", "3", "days"], "\(text)")
            #expect(try UnitValueParser.parseDuration(words[1]) == expected, "\(text)")
        }
    }

    @Test("signs are read where they mean something")
    func signed() throws {
        #expect(try UnitValueParser.parseSignedDuration("+120ms") == 120_000_000)
        #expect(try UnitValueParser.parseSignedDuration("120ms") == 120_000_000)
        #expect(try UnitValueParser.parseSignedDuration("-1m 30s") == -90_000_000_000)
        #expect(try UnitValueParser.parseSignedDuration("-2s") == -2_000_000_000)
        #expect(throws: QuantityError.malformed) { try UnitValueParser.parseSignedDuration("+-2s") }
        #expect(throws: QuantityError.malformed) { try UnitValueParser.parseSignedDuration("-") }
        #expect(throws: QuantityError.tooLarge) {
            try UnitValueParser.parseSignedDuration("18446744073709551615ns")
        }
        #expect(try UnitValueParser.parseDrift("40ppm") == 40)
        #expect(try UnitValueParser.parseDrift("-40ppm") == -40)
        #expect(throws: QuantityError.tooFine) { try UnitValueParser.parseDrift("0.5ppm") }
        #expect(throws: QuantityError.tooLarge) { try UnitValueParser.parseDrift("3000000000ppm") }
        #expect(throws: QuantityError.missingUnit) { try UnitValueParser.parseDrift("+40") }
    }

    @Test("shares are parts per million")
    func ratios() throws {
        #expect(try UnitValueParser.parsePartsPerMillion("0.1%") == 1_000)
        #expect(try UnitValueParser.parsePartsPerMillion("100%") == 1_000_000)
        #expect(try UnitValueParser.parsePartsPerMillion("0.0001%") == 1)
        #expect(try UnitValueParser.parsePartsPerMillion("500ppm") == 500)
        #expect(throws: QuantityError.tooLarge) {
            try UnitValueParser.parsePartsPerMillion("100.1%")
        }
        #expect(throws: QuantityError.tooFine) {
            try UnitValueParser.parsePartsPerMillion("0.00001%")
        }
        #expect(throws: QuantityError.missingUnit) {
            try UnitValueParser.parsePartsPerMillion("0.01")
        }
    }

    @Test("bits are eighths of bytes")
    func bandwidths() throws {
        #expect(try UnitValueParser.parseBandwidth("50Mbit") == 6_250_000)
        #expect(try UnitValueParser.parseBandwidth("1Gbit") == 125_000_000)
        #expect(try UnitValueParser.parseBandwidth("10MB") == 10_000_000)
        #expect(try UnitValueParser.parseBandwidth("1.5kB") == 1_500)
        #expect(try UnitValueParser.parseBandwidth("15bit") == 1)
        #expect(throws: QuantityError.unknownUnit("mbit")) {
            try UnitValueParser.parseBandwidth("50mbit")
        }
        #expect(throws: QuantityError.malformed) { try UnitValueParser.parseBandwidth("50/s") }
    }

    @Test("sizes are bytes, with a unit or without")
    func sizes() throws {
        #expect(
            try UnitValueParser.parseSize("4096") == 4_096
                && UnitValueParser.parseSize("1.5kB") == 1_500
        )
        #expect(try UnitValueParser.parseSize("10GiB") == 10 << 30)
        #expect(throws: QuantityError.tooFine) { try UnitValueParser.parseSize("0.5") }
        #expect(throws: QuantityError.unknownUnit("Mbit")) {
            try UnitValueParser.parseSize("1Mbit")
        }
    }

    @Test("formatted quantities parse back to the same value")
    func roundTrip() throws {
        for value in [0, 1, 999, 1_000, 1_001, 69_650_000, 70_000_000, 1_500_000_000, .max]
            as [UInt64]
        {
            #expect(
                try UnitValueParser.parseDuration(UnitValueParser.format(nanoseconds: value))
                    == value
            )
        }
        #expect(UnitValueParser.format(nanoseconds: 70_000_000) == "70ms")
        #expect(UnitValueParser.format(nanoseconds: 1_500_000_000) == "1.5s")
        #expect(UnitValueParser.format(nanoseconds: 250_000) == "250us")
        #expect(UnitValueParser.format(signedNanoseconds: -120_000_000) == "-120ms")
        #expect(UnitValueParser.format(partsPerMillion: 1_000) == "0.1%")
        #expect(UnitValueParser.format(bandwidth: 6_250_000) == "50Mbit")
        #expect(UnitValueParser.format(bandwidth: .max) == "18446744073.709551615GB")
        #expect(UnitValueParser.formatMilliseconds(34_825_000) == "34.825")
        #expect(UnitValueParser.formatMilliseconds(70_000_000) == "70")
    }

    @Test(
        "the near word is suggested, a far one is not",
        arguments: [
            ("latncy", "latency"), ("Latency", "latency"), ("lantecy", "latency"),
            ("jiter", "jitter"), ("los", "loss"), ("zone", "zones"), ("xyz", nil), ("", nil),
            ("network", nil),
        ] as [(String, String?)]
    )
    func suggestions(word: String, expected: String?) {
        let known = ["latency", "zones", "jitter", "loss", "bandwidth", "links"]
        #expect(SpellingSuggestion.nearest(to: word, among: known) == expected)
    }
}
