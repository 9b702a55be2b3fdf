import JSON

extension Moment {
    /// A strong table, and how its regions stand.
    public struct Strong: Equatable, Sendable {
        public struct Voter: Equatable, Sendable {
            /// The region's place in the film.
            public var region: Int
            public var isWitness: Bool
            /// As `atoll status` calls it.
            public var state: String
            /// Shared logs that it leads.
            public var leads: Int?

            public init(region: Int, isWitness: Bool, state: String, leads: Int?) {
                self.region = region
                self.isWitness = isWitness
                self.state = state
                self.leads = leads
            }

            public var isWell: Bool { self.state == "level" || self.state == "alone" }
            public var lacksQuorum: Bool { self.state == "no quorum" }
        }

        public var table: String
        public var voters: [Voter]

        public init(table: String, voters: [Voter]) {
            self.table = table
            self.voters = voters
        }

        /// So many have room in a view, and an hour of moments is kept.
        static let shownMax = 3

        /// The greater, the sooner it is shown.
        fileprivate var urgency: Int {
            self.voters.map { $0.lacksQuorum ? 2 : $0.isWell ? 0 : 1 }.max() ?? 0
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

    /// Takes all strong tables; where not all have room, those in trouble come first.
    public mutating func show(_ tables: [Strong]) {
        self.strongUnshown = max(0, tables.count - Strong.shownMax)
        let ordered = self.strongUnshown == 0 ? tables : tables.sorted { $0.urgency > $1.urgency }
        self.strong = Array(ordered.prefix(Strong.shownMax))
    }
}
