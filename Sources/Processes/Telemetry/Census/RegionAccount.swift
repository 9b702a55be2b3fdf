public import ControlAPI

/// What is known of one region, by what its nodes said last.
///
/// What the region had counted is good for ever: a change that was applied once is there. What it
/// holds of other regions, and who leads, is good only while somebody answers for it.
public struct RegionAccount: Sendable {
    public struct Partition: Sendable {
        /// The region's own changes, of which there may be more by now.
        public var changes: UInt64 = 0
        /// A replica has seen its end: there are no more.
        public var isClosed = false
        public var heardAt: UInt64 = 0
        /// Whether a replica of it answers.
        public var isPresent = false
        /// Other regions' changes that it holds.
        var held: [NodeVoice.Origin: ClosedRange<UInt64>] = [:]
        public var lead: NodeVoice.Lead?
        /// What a leader that no longer answers said last.
        var formerLead: NodeVoice.Lead?
        fileprivate var formerHeardAt: UInt64 = 0
    }

    public let name: String
    /// Whether any of its nodes answers.
    public private(set) var isPresent = false
    public private(set) var heardAt: UInt64?
    public private(set) var tables: [String: NodeVoice.Table] = [:]
    public private(set) var triggers: [NodeAPI.Trigger] = []
    private(set) var successions: [NodeAPI.Succession] = []
    public private(set) var partitions: [UInt64: Partition] = [:]
    /// Of whom the tables are known: whether it answers, and its catalog's version.
    private var tablesFrom: (present: Bool, version: UInt64)?

    init(name: String) { self.name = name }

    public mutating func take(_ voice: NodeVoice, isPresent: Bool) {
        self.isPresent = self.isPresent || isPresent
        self.heardAt = max(self.heardAt ?? 0, voice.heardAt)
        self.takeTables(of: voice, isPresent)
        for replica in voice.report.replicas {
            self.partitions[replica.partition, default: Partition()].take(replica, voice, isPresent)
        }
    }

    /// The later catalog counts, since whoever answers may be behind or have lost his disk; of two
    /// that are equal, that of a node that answers.
    private mutating func takeTables(of voice: NodeVoice, _ isPresent: Bool) {
        if let known = self.tablesFrom {
            let isLater = voice.report.catalogVersion > known.version
            let isHeard =
                voice.report.catalogVersion == known.version && isPresent && !known.present
            guard isLater || isHeard else { return }
        }
        self.tablesFrom = (isPresent, voice.report.catalogVersion)
        self.tables = voice.tables
        self.triggers = voice.report.triggers?.triggers ?? []
        self.successions = voice.report.successions
    }
}

extension RegionAccount.Partition {
    fileprivate mutating func take(
        _ replica: NodeAPI.Changes.Replica,
        _ voice: NodeVoice,
        _ isPresent: Bool
    ) {
        let heardAt = voice.heardAt
        let lead = replica.lead.map { NodeVoice.Lead(node: voice.node, report: $0) }
        self.changes = max(self.changes, replica.changes)
        self.isClosed = self.isClosed || replica.closed
        self.heardAt = max(self.heardAt, heardAt)
        guard isPresent else {
            if let lead, heardAt > self.formerHeardAt {
                self.formerLead = lead
                self.formerHeardAt = heardAt
            }
            return
        }
        self.isPresent = true
        for cursor in replica.inbound {
            let origin = NodeVoice.Origin(region: cursor.source, partition: cursor.partition)
            let known = self.held[origin] ?? 0...0
            // After a merge, some keys have come as far as `partlyUpTo`.
            let most = max(known.upperBound, cursor.upTo, cursor.partlyUpTo)
            self.held[origin] = max(known.lowerBound, cursor.upTo)...most
        }
        if let lead, lead.report.term > self.lead?.report.term ?? 0 { self.lead = lead }
    }
}
