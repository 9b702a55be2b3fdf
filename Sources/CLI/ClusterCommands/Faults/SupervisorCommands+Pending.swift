import CommandKit
import ControlAPI
import JSON
import UserText

/// `atoll pending` and `atoll deliver`.
extension SupervisorCommands {
    func pending() throws(ClusterError) -> Int32 {
        let command = self.command
        var request = PendingRequest { $0.table = command.value("--table") }
        (request.source, request.destination) = (command.value("--from"), command.value("--to"))
        request.limit = try command.number("--limit").map { Int(clamping: $0) }
        return try self.show(SupervisorAPI.pending, request) { pending, style in
            var text = Self.table(of: pending.changes, style)
            if pending.changes.isEmpty, pending.unknown.isEmpty { text = "No pending changes.\n" }
            if pending.more { text += "More changes are pending; raise --limit to list them.\n" }
            for reason in pending.unknown {
                text +=
                    style.yellow("may be incomplete: ") + Escape.terminal(reason, max: .max) + "\n"
            }
            guard !pending.changes.isEmpty else { return text }
            return text + style.dim("deliver them: atoll deliver ID\(command.clusterOption)\n")
        }
    }

    func deliver() throws(ClusterError) -> Int32 {
        let command = self.command
        let request = DeliverRequest {
            ($0.ids, $0.table) = (command.positionals, command.value("--table"))
            ($0.next, $0.all) = (command.has("--next"), command.has("--all"))
            ($0.source, $0.destination) = (command.value("--from"), command.value("--to"))
        }
        let reply = try self.call(SupervisorAPI.deliver, request, timeoutMilliseconds: 180_000)
        let text =
            Self.table(of: reply.value.delivered, self.console.style)
            + "delivered \(DisplayFormat.count(reply.value.count, "change"))\n"
        self.console.print(reply.json, for: command, or: text)
        return ExitCode.success
    }

    private static func table(of changes: [PendingChange], _ style: TextStyle) -> String {
        guard !changes.isEmpty else { return "" }
        var table = ReportTable(
            headings: ["id", "source", "destination", "table", "key", "values"],
            // A shortened ID would be useless, so the other columns give way first.
            shrinking: [.shorten("values", to: 12), .shorten("key", to: 12), .drop("table")]
        )
        for change in changes {
            let names = [change.id, change.source, change.destination, change.table]
            table.addRow(
                names.map { .plain($0) }
                    + [.plain(KeyText.key(change.key)), self.values(of: change)]
            )
        }
        return table.rendered(style)
    }

    private static func values(of change: PendingChange) -> TableCell {
        guard let members = change.item.members else { return .dim("(deleted)") }
        let values = members.filter { change.key[$0.name] == nil }.map {
            "\(Escape.terminal($0.name, max: 24))=\(KeyText.value($0.value))"
        }
        return .plain(Escape.terminal(values.joined(separator: " ")))
    }
}
