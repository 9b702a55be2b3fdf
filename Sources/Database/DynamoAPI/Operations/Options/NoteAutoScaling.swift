/// How a table, or one of its global indexes, is scaled in one region.
public struct AutoScalingSummary: Equatable, Sendable {
    public var index: String?
    public var settings: ScalingSettings

    public init(index: String?, _ settings: ScalingSettings) {
        self.index = index
        self.settings = settings
    }
}

extension ServiceOperation {
    /// The internal operation with which Application Auto Scaling reports its policies to the
    /// nodes.
    ///
    /// On AWS, DynamoDB queries that service, but a node never calls outside its cluster.
    static let noteAutoScaling = ServiceOperation(
        "NoteAutoScaling",
        "",
        members: "TableName string, Notes! [AutoScalingNote](0..1024)",
        isSupervisorOnly: true
    ) { tree in
        let summaries = (tree.structures(named: "Notes") ?? []).map { AutoScalingSummary($0) }
        return .table(.option(.setAutoScaling(table: tree.table, summaries)))
    }
}

extension AutoScalingSummary {
    fileprivate init(_ tree: ValidatedRequestJSON) {
        let number = { (name: String) in tree.integer(named: name).map { UInt64($0) } }
        var settings = ScalingSettings(
            region: tree.string(named: "RegionName") ?? "",
            isWrite: tree.bool(named: "IsOfWrites") ?? false,
            policy: tree.string(named: "PolicyName") ?? ""
        )
        settings.unitsMin = number("MinimumUnits") ?? 0
        settings.unitsMax = number("MaximumUnits") ?? 0
        settings.targetHundredths = number("TargetHundredths") ?? 0
        settings.scaleInCooldown = number("ScaleInCooldown")
        settings.scaleOutCooldown = number("ScaleOutCooldown")
        settings.isScaleInDisabled = tree.bool(named: "DisableScaleIn") ?? false
        self.init(index: tree.string(named: "IndexName"), settings)
    }
}
