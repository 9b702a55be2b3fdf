import CommandKit
import JSON
import TableTemplates
import UserText

/// The options `--consistency` and `--witness` of `atoll table create`, which override the files.
struct ConsistencyOption {
    private static let regionCount = 3

    private let isStrong: Bool
    private let witness: String?

    /// Returns nil if the command has neither option.
    init?(_ command: ParsedCommand) throws(UsageError) {
        let mode = command.optionValue("--consistency")
        (self.isStrong, self.witness) = (mode == "strong", command.optionValue("--witness"))
        if let mode, mode != "strong", mode != "eventual" {
            throw UsageError(
                "--consistency \(TextEscaper.escapeForTerminal(mode)) is not eventual or strong",
                hint: "For example: --consistency strong"
            )
        }
        guard self.witness == nil || self.isStrong else {
            throw UsageError(
                "--witness needs --consistency strong",
                hint: "Only a strongly consistent (MRSC) table has a witness."
            )
        }
        if mode == nil { return nil }
    }

    /// Returns a table with this consistency.
    ///
    /// - Throws: if the cluster would reject it only after the table was created in one region.
    func apply(to table: TableCreationPlan, clusterRegions: [String]) throws(ClusterError)
        -> TableCreationPlan
    {
        var table = table
        table.isStrong = self.isStrong
        table.witness = self.isStrong ? self.witness ?? table.witness : nil
        guard self.isStrong else { return table }
        if let witness = table.witness {
            guard clusterRegions.contains(witness) else {
                throw ClusterError(
                    "there is no region \(TextEscaper.escapeForTerminal(witness))",
                    hint: "Regions are \(clusterRegions.joined(separator: ", "))."
                )
            }
            table.regions.removeAll { $0 == witness }
            table.protected.removeAll { $0 == witness }
        }
        try Self.checkRegions(of: table, clusterRegions: clusterRegions)
        try Self.checkFeatures(of: table)
        return table
    }

    private static func checkRegions(of table: TableCreationPlan, clusterRegions: [String])
        throws(ClusterError)
    {
        let count = table.regions.count + (table.witness == nil ? 0 : 1)
        guard count != self.regionCount else { return }
        let replicas = clusterRegions.filter { $0 != table.witness }
            .prefix(self.regionCount - (table.witness == nil ? 0 : 1))
        throw ClusterError(
            "strong consistency needs three regions, counting a witness, but \(table.name) "
                + "would have \(count); nothing was created",
            hint: clusterRegions.count < self.regionCount
                ? "The cluster has \(DisplayFormat.pluralize(clusterRegions.count, "region")). "
                    + "Add another: atoll region add REGION"
                : "Choose its replicas, such as: --regions \(replicas.joined(separator: ","))"
        )
    }

    private static func checkFeatures(of table: TableCreationPlan) throws(ClusterError) {
        let hasLocalIndexes = !table.request.arrayMember("LocalSecondaryIndexes").isEmpty
        guard hasLocalIndexes || table.expiry != nil else { return }
        throw ClusterError(
            "\(table.name) has \(hasLocalIndexes ? "a local secondary index" : "a TTL"), which "
                + "strong consistency does not support; nothing was created",
            hint: "Remove it from the file, or omit --consistency strong."
        )
    }
}
