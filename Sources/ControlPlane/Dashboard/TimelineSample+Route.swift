import JSON

extension TimelineSample {
    /// The global endpoint's state; only the policy is known while the gateway does not respond.
    public struct GlobalEndpointState: Equatable, Sendable {
        public struct Region: Equatable, Sendable {
            /// `healthy` or `unhealthy`; `failing` and `recovering` on the way to the other.
            public var health: String
            /// Why it is off, if it is: `switched off`, `joining`, `leaving`.
            public var off: String?

            public init(health: String, off: String?) {
                self.health = health
                self.off = off
            }
        }

        public var policy: String
        /// The indexes of the regions to which the global name resolves for any client.
        public var targets: [Int]?
        /// By region; nil for one that the gateway does not know yet.
        public var regions: [Region?] = []

        public init(policy: String) { self.policy = policy }

        var json: JSONValue {
            func encodeValuePerRegion(_ word: (Region) -> String?) -> JSONValue {
                .array(self.regions.map { $0.flatMap(word).map { .string($0) } ?? .null })
            }
            return [
                "policy": .string(self.policy),
                "targets": self.targets.map { .array($0.map { .integer($0) }) } ?? .null,
                "health": encodeValuePerRegion(\.health), "off": encodeValuePerRegion(\.off),
            ]
        }

        init?(_ json: JSONValue, regions: Int) {
            guard let policy = json["policy"]?.string else { return nil }
            self.init(policy: policy)
            self.targets = json["targets"]?.array?.compactMap(\.int).filter((0..<regions).contains)
            let columns = zip(json["health"]?.array ?? [], json["off"]?.array ?? [])
            self.regions = columns.prefix(regions).map { health, off in
                health.string.map { Region(health: $0, off: off.string) }
            }
        }
    }
}
