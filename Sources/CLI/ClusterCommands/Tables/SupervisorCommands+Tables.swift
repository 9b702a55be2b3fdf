import CommandKit
import ControlAPI
import UserText

/// `atoll tables`.
extension SupervisorCommands {
    private typealias TableSummary = SupervisorAPI.TableSummary

    func showTables() throws(ClusterError) -> Int32 {
        try self.callSupervisorAndPrint(SupervisorAPI.tables) { list, style in
            var blocks = list.tables.map { Self.renderTableSummary($0, style: style) }
            if !list.unknown.isEmpty {
                let regions = list.unknown.joined(separator: ", ")
                blocks.append(style.yellow("may be incomplete: ") + "no response from \(regions)\n")
            }
            return blocks.isEmpty ? "No tables.\n" : blocks.joined(separator: "\n")
        }
    }

    /// Warns if no region has a table, because an empty report on it would look like good news.
    func warnIfMissing(table: String) {
        guard let list = try? self.callSupervisor(SupervisorAPI.tables).value,
            list.unknown.isEmpty,
            !list.tables.contains(where: { $0.name == table })
        else { return }
        self.console.printError(
            "warning: there is no table \(TextEscaper.escapeForTerminal(table, max: 255))",
            hint: "List the tables: atoll tables\(self.command.clusterOption)"
        )
    }

    private static func renderTableSummary(_ table: TableSummary, style: TextStyle) -> String {
        var facts = ReportTable(indent: 2)
        func addDetailRow(_ label: String, _ parts: [String?]) {
            facts.addRow([.dim(label), .plain(parts.compactMap { $0 }.joined(separator: ", "))])
        }
        addDetailRow(
            "key",
            [
                Self.formatKeyAttributes([table.partitionKey]),
                table.sortKey.map { Self.formatKeyAttributes([$0]) },
            ]
        )
        addDetailRow(
            "settings",
            [
                table.consistency.lowercased() + " consistency",
                table.billingMode == "PAY_PER_REQUEST" ? "on-demand" : "provisioned",
                table.stream.map { "stream \($0)" },
                table.ttlAttribute.map { "TTL on \(TextEscaper.escapeForTerminal($0))" },
            ]
        )
        for index in table.indexes {
            let key = Self.formatKeyAttributes([index.partitionKey] + index.morePartitionKeys)
            addDetailRow(
                "\(index.kind) index",
                [
                    TextEscaper.escapeForTerminal(index.name)
                        + (index.partitionKey.name.isEmpty ? "" : ": \(key)"),
                    index.sortKey.map { Self.formatKeyAttributes([$0] + index.moreSortKeys) },
                    "projects \(index.projection)", index.status == "ACTIVE" ? nil : index.status,
                ]
            )
        }
        for witness in table.witnesses { addDetailRow("witness", [witness]) }
        var replicas = ReportTable(indent: 2)
        for replica in table.replicas {
            replicas.addRow([
                .plain(replica.region),
                replica.status == "ACTIVE"
                    ? .good("ACTIVE") : .warning(replica.status ?? "unknown"),
                .number(
                    replica.itemCount.map {
                        DisplayFormat.groupThousands($0) + ($0 == 1 ? " item" : " items")
                    }
                        ?? "? items"
                ),
                .number(replica.sizeBytes.map(DisplayFormat.bytes) ?? ""),
                .plain(replica.deletionProtection == true ? "deletion protection" : ""),
            ])
        }
        return style.bold(TextEscaper.escapeForTerminal(table.name, max: 255)) + "\n"
            + facts.rendered(style)
            + replicas.rendered(style)
    }

    private static func formatKeyAttributes(_ keys: [TableSummary.Key]) -> String {
        keys.map { "\(TextEscaper.escapeForTerminal($0.name)) (\($0.type))" }.joined(
            separator: " + "
        )
    }
}
