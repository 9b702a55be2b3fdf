import CommandKit
import ControlAPI

/// A partition, or a region's catalog, that would not survive the loss of some disks.
public struct AtRiskRaftGroup: Equatable, Sendable {
    public var region: String
    /// Zero for the catalog.
    public var id: UInt64
    public var name: String
    /// The leader's item count, or nil without a leader.
    public var items: UInt64?
    /// The in-sync replicas that would remain, or nil if that is unknown.
    public var remainingReplicas: Int?
    public var needed: Int?
    public var reason: String

    fileprivate static let noOtherReplicas = "no other replicas"

    init(_ group: NodeAPI.ReplicaHealth.AtRiskGroup, region: String) {
        (self.region, self.id, self.name) = (region, group.id, group.name)
        (self.items, self.remainingReplicas, self.needed) = (group.items, group.left, group.needed)
        var reasons = group.lacking.map { copy in
            switch copy.condition {
            case "refilling": "\(copy.node) is still rebuilding"
            case "behind": "\(copy.node) is still catching up"
            default: "\(copy.node) does not respond"
            }
        }
        if group.changing { reasons.append("its membership is changing") }
        self.reason = reasons.isEmpty ? Self.noOtherReplicas : reasons.joined(separator: ", ")
    }

    /// Describes a leaderless group, whose in-sync replicas are unknown.
    init(_ group: LeaderlessGroup) {
        self.region = group.region
        self.id = group.id
        self.name = group.name
        if group.isLost {
            self.reason = "already lost; these may be its last replicas"
        } else {
            self.reason = group.isFollowed ? "its leader does not respond" : "it has no leader"
        }
    }

    init(silentRegion region: String) {
        self.region = region
        self.id = 0
        self.name = "all"
        self.reason = "no node in the region responds"
    }
}

/// The groups that would be lost with some disks.
public struct DiskLossImpact: Equatable, Sendable {
    /// The first ``groupsMax`` endangered groups.
    public private(set) var groups: [AtRiskRaftGroup] = []
    public private(set) var count = 0

    private static let groupsMax = 100
    private static let listedMax = 8

    public var isEmpty: Bool { self.count == 0 }

    /// Whether fewer groups may be at risk later, once replicas are rebuilt or nodes respond again.
    public var mayBeTransient: Bool {
        self.groups.contains { $0.reason != AtRiskRaftGroup.noOtherReplicas }
    }

    public mutating func addGroup(_ group: AtRiskRaftGroup) { self.addGroups([group], count: 1) }

    public mutating func addGroups(_ groups: [AtRiskRaftGroup], count: Int) {
        self.groups += groups.prefix(Self.groupsMax - self.groups.count)
        self.groups.sort { ($0.region, $0.id) < ($1.region, $1.id) }
        self.count += count
    }

    /// `5 partitions`.
    public var countText: String { self.count == 1 ? "a partition" : "\(self.count) partitions" }

    /// `us-east-1 music 2, us-east-1 music 4 and 7 more`.
    public func formatGroupNames(max limit: Int) -> String {
        let names = self.groups.prefix(limit).map { "\($0.region) \($0.name)" }
        let more = self.count - names.count
        return names.joined(separator: ", ") + (more > 0 ? " and \(more) more" : "")
    }

    /// A table of the first ``listedMax`` groups, for display.
    public var table: String {
        var table = ReportTable(
            indent: 2,
            headings: ["region", "partition", "items", "in-sync replicas left", "needed", "why"]
        )
        for group in self.groups.prefix(Self.listedMax) {
            table.addRow([
                .plain(group.region), .plain(group.name),
                .number(group.items.map { "\($0)" } ?? "?"),
                .number(group.remainingReplicas.map { "\($0)" } ?? "?"),
                .number(group.needed.map { "\($0)" } ?? "?"), .plain(group.reason),
            ])
        }
        let more = self.count - min(self.groups.count, Self.listedMax)
        return table.rendered(.plain) + (more > 0 ? "  and \(more) more\n" : "")
    }
}
