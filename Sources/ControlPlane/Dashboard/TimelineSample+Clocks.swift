import JSON

extension TimelineSample {
    /// The clock offsets of a multi-host cluster; nil entries are unknown.
    public struct ClockOffsets: Equatable, Sendable {
        /// A clock's offset and error bound, in microseconds.
        public struct Offset: Equatable, Sendable {
            public var ahead: Int
            public var error: Int

            public init(ahead: Int, error: Int) {
                // Clamp to thirty years, so that sums cannot overflow.
                let most = 1_000_000_000_000_000
                self.ahead = min(max(ahead, -most), most)
                self.error = min(max(error, 0), most)
            }

            /// The clocks differ for certain.
            public var isCertain: Bool { abs(self.ahead) > self.error }
        }

        /// The offset of each region's lag-measurement clock from the first region's.
        ///
        /// Offsets are stored by region, because ten regions have ninety links.
        public var regions: [Offset?]
        /// The hosts' wall-clock offsets from the supervisor, in the order in which nodes name
        /// them.
        public var hosts: [Offset?]

        public init(regions: [Offset?], hosts: [Offset?]) {
            self.regions = regions
            self.hosts = hosts
        }

        /// Returns the amount by which clock skew inflates a link's measured lag.
        public func offset(from: Int, to: Int) -> Offset? {
            guard max(from, to) < self.regions.count, let source = self.regions[from],
                let target = self.regions[to]
            else { return nil }
            return Offset(ahead: target.ahead - source.ahead, error: target.error + source.error)
        }

        var json: JSONValue {
            func encodeOffsets(_ offsets: [Offset?]) -> JSONValue {
                .array(
                    offsets.map { $0.map { [.integer($0.ahead), .integer($0.error)] } ?? .null }
                )
            }
            return ["regions": encodeOffsets(self.regions), "hosts": encodeOffsets(self.hosts)]
        }

        init(_ json: JSONValue) {
            func encodeOffsets(_ name: String) -> [Offset?] {
                (json[name]?.array ?? []).map {
                    guard let pair = $0.array?.compactMap(\.int), pair.count == 2 else {
                        return nil
                    }
                    return Offset(ahead: pair[0], error: pair[1])
                }
            }
            self.init(regions: encodeOffsets("regions"), hosts: encodeOffsets("hosts"))
        }
    }
}
