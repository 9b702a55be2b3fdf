import CommandKit
import JSON
import Throttling

/// A table or a global index and what it may use, as its region's catalog has it.
struct CapacityResource: Equatable {
    /// Of its reads or its writes, in units a second.
    struct Terms: Equatable {
        /// In force; zero on demand.
        var provisioned: UInt64
        var warm: UInt64
        var maximum: UInt64?

        fileprivate init(_ json: JSONValue?) {
            self.provisioned = json?.count("provisioned") ?? 0
            self.warm = json?.count("warm") ?? 0
            self.maximum = json?["maximum"]?.uint64
        }
    }

    var subject: UsageSubject
    var status: String
    var isOnDemand: Bool
    var reads: Terms
    var writes: Terms
    var tableClass: String
    var isGlobal: Bool
    var streamLabel: String?
    /// The names of the attributes.
    var partitionKey: [String]
    var sortKey: [String]
    var insightRules: [String]

    init?(_ json: JSONValue, in region: String) {
        guard let subject = UsageSubject(json, in: region) else { return nil }
        self.subject = subject
        self.status = json["status"]?.string ?? ""
        self.isOnDemand = json["isOnDemand"] == true
        self.reads = Terms(json["reads"])
        self.writes = Terms(json["writes"])
        self.tableClass = json["class"]?.string ?? ""
        self.isGlobal = json["isGlobal"] == true
        self.streamLabel = json["streamLabel"]?.string
        self.partitionKey = json.texts("partitionKey")
        self.sortKey = json.texts("sortKey")
        self.insightRules = json.texts("insightRules")
    }

    var provisioned: (reads: UInt64, writes: UInt64) {
        (self.reads.provisioned, self.writes.provisioned)
    }

    subscript(use: CapacityUse) -> Terms { use == .read ? self.reads : self.writes }

    /// On demand what it takes before it has had a peak: it may have grown since.
    func allowance(_ use: CapacityUse) -> Allowance {
        self.isOnDemand
            ? .onDemand(warm: self[use].warm, peak: 0, maximum: self[use].maximum)
            : .provisioned(self[use].provisioned)
    }
}
