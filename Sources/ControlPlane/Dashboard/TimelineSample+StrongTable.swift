import JSON

extension TimelineSample {
    /// The state of an MRSC table in each of its regions.
    public struct MRSCTableState: Equatable, Sendable {
        public struct Voter: Equatable, Sendable {
            /// The region's index in the timeline.
            public var region: Int
            public var isWitness: Bool
            /// The voter's state, as shown by `atoll status`.
            public var state: String
            /// Shared logs that it leads.
            public var leads: Int?

            public init(region: Int, isWitness: Bool, state: String, leads: Int?) {
                self.region = region
                self.isWitness = isWitness
                self.state = state
                self.leads = leads
            }

            public var isHealthy: Bool { self.state == "level" || self.state == "alone" }
            public var lacksQuorum: Bool { self.state == "no quorum" }
        }

        public var table: String
        public var voters: [Voter]

        public init(table: String, voters: [Voter]) {
            self.table = table
            self.voters = voters
        }

        /// The maximum number of tables per sample, limited by screen space and memory.
        static let shownMax = 3

        /// The display priority; higher values come first.
        fileprivate var urgency: Int {
            self.voters.map { $0.lacksQuorum ? 2 : $0.isHealthy ? 0 : 1 }.max() ?? 0
        }

        var json: JSONValue {
            let voters = self.voters.map { voter -> JSONValue in
                [
                    "region": .integer(voter.region), "witness": .bool(voter.isWitness),
                    "state": .string(voter.state),
                    "leads": voter.leads.map { .integer($0) } ?? .null,
                ]
            }
            return ["table": .string(self.table), "voters": .array(voters)]
        }

        init(_ json: JSONValue, regions: Int) {
            self.table = json["table"]?.string ?? ""
            self.voters = (json["voters"]?.array ?? []).compactMap { voter in
                guard let region = voter["region"]?.int, (0..<regions).contains(region)
                else { return nil }
                return Voter(
                    region: region,
                    isWitness: voter["witness"] == true,
                    state: voter["state"]?.string ?? "unknown",
                    leads: voter["leads"]?.int
                )
            }
        }
    }

    /// Stores the MRSC tables, preferring unhealthy ones if there are too many.
    public mutating func setMRSCTableStates(_ tables: [MRSCTableState]) {
        self.strongUnshown = max(0, tables.count - MRSCTableState.shownMax)
        let ordered = self.strongUnshown == 0 ? tables : tables.sorted { $0.urgency > $1.urgency }
        self.strong = Array(ordered.prefix(MRSCTableState.shownMax))
    }
}
