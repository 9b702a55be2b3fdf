/// How a table, or one of its global indexes, is scaled in one region.
public struct AutoScalingNote: Equatable, Sendable {
    public var index: String?
    public var settings: ScalingSettings

    public init(index: String?, _ settings: ScalingSettings) {
        self.index = index
        self.settings = settings
    }
}

extension ServiceOperation {
    /// No operation of the service: by it Atoll's Application Auto Scaling tells what it scales.
    ///
    /// On AWS, DynamoDB asks that service; a node asks nobody outside its cluster.
    static let noteAutoScaling = ServiceOperation(
        "NoteAutoScaling",
        "",
        members: "TableName string, Notes! [AutoScalingNote](0..1024)",
        isOfSupervisor: true
    ) { tree in
        let notes = (tree.structures("Notes") ?? []).map { AutoScalingNote($0) }
        return .table(.option(.noteAutoScaling(table: tree.table, notes)))
    }
}

extension AutoScalingNote {
    fileprivate init(_ tree: RequestTree) {
        let number = { (name: String) in tree.integer(name).map { UInt64($0) } }
        var settings = ScalingSettings(
            region: tree.string("RegionName") ?? "",
            isOfWrites: tree.bool("IsOfWrites") ?? false,
            policy: tree.string("PolicyName") ?? ""
        )
        settings.unitsMin = number("MinimumUnits") ?? 0
        settings.unitsMax = number("MaximumUnits") ?? 0
        settings.targetHundredths = number("TargetHundredths") ?? 0
        settings.scaleInCooldown = number("ScaleInCooldown")
        settings.scaleOutCooldown = number("ScaleOutCooldown")
        settings.isScaleInDisabled = tree.bool("DisableScaleIn") ?? false
        self.init(index: tree.string("IndexName"), settings)
    }
}
