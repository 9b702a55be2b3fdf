import UserText

/// Formats the notes about table files for reports and errors.
public enum TableNotes {
    /// Returns the notes, and a line that lists the ignored members with their tables.
    public static func formatNotes(_ notes: [String], tables: [TableCreationPlan]) -> [String] {
        var (members, owners) = ([String](), [String: [String]]())
        for table in tables {
            for member in table.ignoredMembers {
                if owners[member] == nil { members.append(member) }
                owners[member, default: []].append(table.name)
            }
        }
        let ignored = members.map { member in
            let names = owners[member] ?? []
            return TextEscaper.escapeForTerminal(member)
                + (names.count == tables.count ? "" : " (\(self.abbreviatedList(names)))")
        }
        let last = "ignored (no effect in Atoll): " + ignored.joined(separator: ", ")
        return notes.map { TextEscaper.escapeForTerminal($0, max: 1_000) }
            + (ignored.isEmpty ? [] : [last])
    }

    /// Lists the first few names and counts the rest.
    static func abbreviatedList(_ names: [String]) -> String {
        let more = names.count > 4 ? " and \(names.count - 3) more" : ""
        return names.prefix(more.isEmpty ? 4 : 3).joined(separator: ", ") + more
    }
}
