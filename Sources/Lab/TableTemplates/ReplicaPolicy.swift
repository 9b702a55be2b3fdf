public import CommandKit

/// Decides whether a table gets replicas that its file does not declare.
public enum ReplicaPolicy: String, CaseIterable, Sendable {
    /// A table without a region is in every region, unless its file has a global table.
    case auto
    /// Every table has exactly the replicas that its file declares.
    case never
    /// A table without a region is in every region.
    case always

    public static let optionHelp =
        "--add-replicas WHEN: replicate tables without a region: auto, never or always"

    /// Returns the value of `--add-replicas`, or nil without that option.
    public static func parseOption(of command: ParsedCommand) throws(UsageError) -> ReplicaPolicy? {
        guard let text = command.optionValue("--add-replicas") else { return nil }
        guard let policy = ReplicaPolicy(rawValue: text) else {
            throw UsageError(
                "--add-replicas \(text) is not auto, never or always",
                hint: "For example: --add-replicas never"
            )
        }
        return policy
    }

    /// Returns a sentence that names the undeclared replicas of these tables, if there are any.
    public static func describeAddedReplicas(of tables: [TableCreationPlan]) -> String? {
        let names = Set(tables.filter { !$0.addedReplicas.isEmpty }.map(\.name)).sorted()
        guard !names.isEmpty else { return nil }
        let regions = Set(tables.flatMap(\.addedReplicas)).sorted()
        return "Added undeclared replicas of \(TableNotes.abbreviatedList(names)) in "
            + "\(TableNotes.abbreviatedList(regions)). If AWS will not have them, use "
            + "--add-replicas never."
    }
}
