import CommandKit
import JSON
public import Primitives
public import Throttling

/// A table or a global index and what it may use, as its region's catalog has it.
public struct CapacityResource: Equatable {
    /// Of its reads or its writes, in units a second.
    public struct Terms: Equatable {
        /// In force; zero on demand.
        public var provisioned: UInt64
        var warm: UInt64
        public var maximum: UInt64?

        fileprivate init(_ json: JSONValue?) {
            self.provisioned = json?.count("provisioned") ?? 0
            self.warm = json?.count("warm") ?? 0
            self.maximum = json?["maximum"]?.uint64
        }
    }

    public var subject: UsageSubject
    public var status: String
    public var isOnDemand: Bool
    public var reads: Terms
    public var writes: Terms
    var tableClass: String
    public var isGlobal: Bool
    public var streamLabel: String?
    /// The names of the attributes.
    public var partitionKey: [String]
    var sortKey: [String]
    public var insightRules: [String]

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

    public var provisioned: (reads: UInt64, writes: UInt64) {
        (self.reads.provisioned, self.writes.provisioned)
    }

    public subscript(use: CapacityUse) -> Terms { use == .read ? self.reads : self.writes }

    /// On demand what it takes before it has had a peak: it may have grown since.
    func allowance(_ use: CapacityUse) -> Allowance {
        self.isOnDemand
            ? .onDemand(warm: self[use].warm, peak: 0, maximum: self[use].maximum)
            : .provisioned(self[use].provisioned)
    }
}

extension CapacityScale {
    /// What CloudWatch counts for half a unit: in a model a request stands for many.
    public var unitsPerHalfUnit: Double { Double(self.microunitsPerHalfUnit) / 1e6 }
}
