import JSON

extension Moment {
    /// How the clocks of a cluster on many hosts stand; nil is unknown.
    public struct Clocks: Equatable, Sendable {
        /// By so many microseconds a clock is ahead, give or take the error.
        public struct Offset: Equatable, Sendable {
            public var ahead: Int
            public var error: Int

            public init(ahead: Int, error: Int) {
                // Thirty years: whatever a film says can be added up.
                let most = 1_000_000_000_000_000
                self.ahead = min(max(ahead, -most), most)
                self.error = min(max(error, 0), most)
            }

            /// The clocks differ for certain.
            public var isCertain: Bool { abs(self.ahead) > self.error }
        }

        /// What lag is measured by, against the first; not by way, as ten regions have ninety.
        public var regions: [Offset?]
        /// Their times of day against the supervisor's, in the order in which nodes name them.
        public var hosts: [Offset?]

        public init(regions: [Offset?], hosts: [Offset?]) {
            self.regions = regions
            self.hosts = hosts
        }

        /// What the lag of a way is too long by.
        public func offset(from: Int, to: Int) -> Offset? {
            guard max(from, to) < self.regions.count, let source = self.regions[from],
                let target = self.regions[to]
            else { return nil }
            return Offset(ahead: target.ahead - source.ahead, error: target.error + source.error)
        }

        var json: JSONValue {
            func column(_ offsets: [Offset?]) -> JSONValue {
                .array(
                    offsets.map { $0.map { [.integer($0.ahead), .integer($0.error)] } ?? .null }
                )
            }
            return ["regions": column(self.regions), "hosts": column(self.hosts)]
        }

        init(_ json: JSONValue) {
            func column(_ name: String) -> [Offset?] {
                (json[name]?.array ?? []).map {
                    guard let pair = $0.array?.compactMap(\.int), pair.count == 2 else {
                        return nil
                    }
                    return Offset(ahead: pair[0], error: pair[1])
                }
            }
            self.init(regions: column("regions"), hosts: column("hosts"))
        }
    }
}
