/// How a region is given a table that another one has.
public enum ReplicaHint {
    /// The region that is asked must have the table: others do not know it.
    public static func command(to region: String, from donor: String, table: String) -> String {
        "aws dynamodb update-table --region \(donor) --table-name \(table) "
            + "--replica-updates 'Create={RegionName=\(region)}'"
    }
}
