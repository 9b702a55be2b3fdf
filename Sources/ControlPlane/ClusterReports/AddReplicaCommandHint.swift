/// Builds the AWS CLI command that adds a table replica to a region.
public enum AddReplicaCommandHint {
    /// The command goes to `donor`, because only a region that has the table can add a replica.
    public static func awsCommandLine(to region: String, from donor: String, table: String)
        -> String
    {
        "aws dynamodb update-table --region \(donor) --table-name \(table) "
            + "--replica-updates 'Create={RegionName=\(region)}'"
    }
}
