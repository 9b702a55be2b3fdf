import Primitives
import Testing
import Throttling

@Suite("The service's arithmetic") struct ArithmeticTests {
    /// One client of a new table of four partitions, which asks for single units at an even pace.
    private struct Client {
        let account: CapacityLimiter
        var now = Instant.zero
        var causes: Set<ThrottleCause> = []
        private var random = SplitMix64(seed: 1)

        init(_ mode: ConfiguredCapacity.Mode, _ use: CapacityKind = .write, warm: UInt64 = 0) {
            self.account = CapacityLimiter(
                TableID(1),
                use,
                ConfiguredCapacity(mode, warm: warm, partitions: 4),
                now: .zero
            )
        }

        /// - Returns: the units that were admitted.
        mutating func ask(_ rate: UInt64, seconds: UInt64, units: Int64 = 1, isHot: Bool = false)
            -> Int
        {
            var admitted = 0
            for _ in 0..<seconds {
                let count = rate / UInt64(units)
                for step in 0..<count {
                    let now = self.now + .seconds(step) / count
                    let token = isHot ? 7 : self.random.next()
                    let place = CapacityLimiter.KeyLocation(PartitionID(token >> 62), token: token)
                    if let rejection = self.account.findExhaustedBucket(at: place, now: now) {
                        self.causes.insert(rejection.cause)
                        continue
                    }
                    _ = self.account.spend(microunits: units * 1_000_000, at: place, now: now)
                    admitted += Int(units)
                }
                self.now = self.now + .seconds(1)
                self.account.tick(now: self.now)
            }
            return admitted
        }
    }

    @Test(
        "the lowest on-demand limit sets the rate and the throttling cause",
        arguments: [
            (4_000, 0, nil, 4_000, .keyRange), (4_000, 1_999, nil, 4_000, .keyRange),
            (4_000, 5_000, nil, 10_000, .keyRange), (30_000, 5_000, nil, 30_000, .keyRange),
            (4_000, 25_000, nil, 40_000, .accountLimit), (4_000, 0, 100, 100, .maxOnDemand),
            (4_000, 0, 4_000, 4_000, .maxOnDemand), (4_000, 0, 9_000, 4_000, .keyRange),
            (4_000, .max, 50_000, 40_000, .accountLimit),
        ] as [(UInt64, UInt64, UInt64?, UInt64, ThrottleCause)]
    )
    func onDemand(warm: UInt64, peak: UInt64, maximum: UInt64?, units: UInt64, cause: ThrottleCause)
    {
        let allowance = CapacityLimit.onDemand(warm: warm, peak: peak, maximum: maximum)
        #expect(allowance.unitsPerSecond == units && allowance.cause == cause)
    }

    @Test(
        "unused provisioned capacity accumulates for at most 300 seconds",
        arguments: [(0, 50), (60, 350), (300, 1_550), (5_000, 1_550)] as [(UInt64, Int)]
    )
    func burst(idle: UInt64, expected: Int) {
        var client = Client(.provisioned(5))
        #expect(abs(client.ask(1_000, seconds: 10) - 1_550) <= 1, "a new table has its burst")
        _ = client.ask(0, seconds: idle)
        #expect(abs(client.ask(1_000, seconds: 10) - expected) <= 1)
        #expect(client.causes == [.provisioned])
    }

    @Test(
        "a hot key is limited to one partition's throughput",
        arguments: [(.write, 1_000), (.read, 3_000)] as [(CapacityKind, Int)]
    )
    func hotKey(use: CapacityKind, limit: Int) {
        var client = Client(.provisioned(10_000), use)
        _ = client.ask(6_000, seconds: 2, isHot: true)
        #expect(abs(client.ask(6_000, seconds: 5, isHot: true) - 5 * limit) <= 1)
        #expect(client.causes == [.keyRange])
    }

    @Test("a hot partition can use the capacity that the others leave unused") func adaptive() {
        var client = Client(.provisioned(400))
        _ = client.ask(2_000, seconds: 100, units: 10)
        #expect(abs(client.ask(800, seconds: 10, isHot: true) - 4_000) <= 10)
    }

    @Test("keys that spread use all that is provisioned, in however few partitions") func spread() {
        var client = Client(.provisioned(10_000))
        #expect(client.ask(10_000, seconds: 5, units: 5) == 50_000)
    }

    @Test("on demand, traffic can double every half hour") func doubling() {
        var client = Client(.onDemand(maximum: nil), warm: 4_000)
        var minutes: [Int] = []
        for _ in 0..<5 {
            _ = client.ask(64_000, seconds: 15 * 60, units: 250)
            minutes.append(client.ask(64_000, seconds: 60, units: 250) / 60)
            _ = client.ask(64_000, seconds: 14 * 60, units: 250)
        }
        for (got, expected) in zip(minutes, [4_000, 8_000, 16_000, 32_000, 40_000]) {
            // The first minute of each level has the burst of a second.
            #expect(abs(got - expected) < expected / 10, "\(minutes)")
        }
        #expect(client.causes.contains(.accountLimit))
    }

    @Test("a large request is admitted, and paid for afterwards") func debt() {
        var bucket = TokenBucket(.perPartition(.write), now: .zero)
        bucket.spend(microunits: 3_000_000_000, now: .zero)
        #expect(bucket.opensAt == .zero + .seconds(2) + 1_000)
        #expect(!bucket.hasTokens(at: .zero + .seconds(2)) && bucket.hasTokens(at: bucket.opensAt))
        bucket.spend(microunits: 1 << 60, now: .zero)
        #expect(bucket.opensAt == .zero + .seconds(300) + 1_000)
    }

    @Test(
        "a scale is read as it is written",
        arguments: [
            ("real", "real"), ("1", "real"), ("×0.01", "×0.01"), ("x0.5", "×0.5"),
            ("0.0001", "×0.0001"), ("0.00001", nil), ("2", nil), ("x", nil), ("", nil),
            (".5", nil), ("0.", nil), ("-0.1", nil), ("0.1.1", nil), ("99999999999", nil),
            ("0.½", nil),
        ] as [(String, String?)]
    )
    func scale(text: String, read: String?) {
        #expect(CapacityScaleFactor(text)?.text == read)
    }
}
