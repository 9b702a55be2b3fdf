import CommandKit
import Functions
import TableTemplates
import UserText

/// The settings of a plan's templates that its runs do not apply.
struct UnappliedSettings: Sendable {
    /// More names would bury the rest of a report; `--check` lists them all.
    private static let shownMax = 10

    /// The settings that exclude a pass.
    var open: [UnappliedSetting] = []
    /// The settings that the experiment accepts under `ignore`.
    var accepted: [UnappliedSetting] = []

    /// The entries that would accept the open settings, as the inside of a YAML list.
    private func formatEntries(atMost countMax: Int) -> String {
        let entries = UnappliedSetting.suggestEntries(for: self.open)
        let shown = entries.prefix(countMax).map { entry in
            TextEscaper.escapeForTerminal(TextEscaper.quoteForYAML(entry), max: 300)
        }
        return shown.joined(separator: ", ") + (entries.count > countMax ? ", …" : "")
    }

    private func describeOpen(entriesMax: Int) -> String? {
        guard !self.open.isEmpty else { return nil }
        return
            "Atoll does not apply \(DisplayFormat.pluralize(self.open.count, "setting")) that can "
            + "change the verdict; to accept that, add to ignore: "
            + "[\(self.formatEntries(atMost: entriesMax))]"
    }

    /// Why a run cannot pass, if there are open settings.
    var problem: String? { self.describeOpen(entriesMax: Self.shownMax) }

    /// The same with every entry.
    var remedy: String? { self.describeOpen(entriesMax: .max) }

    var warnings: [String] {
        let rest = self.open.count - Self.shownMax
        return self.open.prefix(Self.shownMax).map(\.text)
            + (rest > 0 ? ["\"atoll run --check\" names \(rest) more such settings."] : [])
    }

    var assumption: String? {
        guard !self.accepted.isEmpty else { return nil }
        let names = UnappliedSetting.suggestEntries(for: self.accepted)
        return "The experiment accepts that Atoll does not apply "
            + NameListFormatter.format(names, max: Self.shownMax) + "."
    }
}

extension ExperimentPlan {
    func findUnappliedSettings(with tables: TableDefinitionFile?) -> UnappliedSettings {
        let all = UnappliedSetting.removingDuplicates(
            (tables?.unappliedSettings ?? [])
                + FunctionService.findUnappliedSettings(
                    of: self.functionServices,
                    among: self.services
                )
        )
        return UnappliedSettings(
            open: all.filter { !$0.isAccepted(by: self.ignoredSettings) },
            accepted: all.filter { $0.isAccepted(by: self.ignoredSettings) }
        )
    }
}
