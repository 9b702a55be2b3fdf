public import CommandKit
import ExperimentMetrics
import JSON
import Journeys
public import Redaction
import RunReports
import Services
import Topology

/// What a run's files may show of the values that it was given.
struct PlanDisclosure: Sendable {
    /// The file's `parameters` as they were written.
    var defaults: [String: String] = [:]
    /// The parameters that Atoll parses as its own settings.
    var settingNames: Set<String> = []
    /// The values of the templates' parameters with `NoEcho`.
    var noEchoValues: [String] = []
    /// The command line with placeholders; nil for a plan that came from none.
    var shownCommand: ParsedCommand?
    var redactor = Redactor()

    /// The names and the values of `--set` as files show them.
    var shownSettings: [String: String] {
        (self.shownCommand?.optionValues("--set") ?? []).reduce(into: [:]) { values, text in
            let name = String(text.prefix { $0 != "=" })
            values[name] = String(text.dropFirst(name.count + 1))
        }
    }
}

extension ExperimentPlan {
    /// The members of a report that hold Atoll's sentences.
    private static let sentenceMembers: Set = [
        "anomaly", "definition", "detail", "ended", "failure", "fix", "lossSummary", "measured",
        "note", "notes", "observations", "proof", "reason", "remedy", "sentence", "summary", "text",
        "warning", "why",
    ]

    /// Removes the withheld values from text that may repeat them.
    public var redactor: Redactor { self.disclosure.redactor }

    /// Sorts a command line that runs this experiment; `varied` names the parameters of `--vary`.
    public func redaction(of command: ParsedCommand, varied: Set<String> = []) -> CommandRedaction {
        CommandRedaction(command) { name, value in
            varied.contains(name) || self.showsParameter(name, value: value)
        }
    }

    /// Whether files may show a value of `--set` that is not varied.
    public func showsParameter(_ name: String, value: String) -> Bool {
        CommandRedaction.isQuantity(value) || self.disclosure.settingNames.contains(name)
            || self.disclosure.defaults[name] == value
            || self.topology.regions.contains { $0.name == value }
    }

    /// Withholds the values of the command line and of headers; call it after the last override.
    public mutating func withholdValues(of command: ParsedCommand, varied: Set<String> = [])
        throws(UsageError)
    {
        try self.rejectPlaceholders()
        let redaction = self.redaction(of: command, varied: varied)
        let headers = (self.probe?.headers ?? []) + (self.journey?.headers ?? [])
        // A media type is a word of the protocol, which responses and logs repeat.
        let headerValues = headers.filter {
            !["accept", "content-type"].contains($0.name.lowercased())
        }.map { $0.value }
        let values = redaction.withheld + headerValues + self.disclosure.noEchoValues
        let redactor = Redactor(withholding: values).sparing(self.topology.regions.map(\.name))
        (self.disclosure.shownCommand, self.disclosure.redactor) = (redaction.shown, redactor)
        for index in self.services.indices { self.services[index].redactor = redactor }
        self.probe?.redactor = redactor
        self.journey?.withhold(redactor)
    }

    /// Rejects an exported experiment whose withheld values have not been given again.
    private func rejectPlaceholders() throws(UsageError) {
        var texts =
            self.parameters.map { "\($0): \($1)" } + self.templateParameters.map { "\($0): \($1)" }
        if case .program(let line) = self.traffic { texts.append(line) }
        try CommandRedaction.rejectPlaceholder(
            in: texts.sorted() + (self.probe?.texts ?? []),
            of: "the experiment",
            hint: "Give the value again with its option, such as --set NAME=VALUE, or after --."
        )
    }

    /// Returns a report as files may show it, and the redactor for the other files of its run.
    func redact(_ report: RunReport, inFolder path: String? = nil)
        -> (report: RunReport, applied: Redactor)
    {
        // Baselines and views identify parts of a report by these texts.
        var terms = ExperimentMetric.allCases.map(\.rawValue) + [report.name]
        terms += report.steps.map(\.kind) + report.figures.map(\.name)
        terms += report.expectations.map(\.text) + self.services.map(\.name)
        terms += Array(self.disclosure.shownSettings.values) + self.disclosure.defaults.values
        terms += Array(self.parameters.keys) + [path ?? ""]
        return self.redactor.sparing(terms).redact(report: report, sentences: Self.sentenceMembers)
    }

    /// The parameters, with a placeholder for each withheld value of `--set`.
    var shownParameters: [String: String] {
        let withheld = self.disclosure.shownSettings.filter { $0.value == Redactor.placeholder }
        return self.parameters.reduce(into: [:]) { shown, parameter in
            let (name, value) = parameter
            // A default may be built from a withheld value.
            let written = self.disclosure.defaults[name].flatMap { text in
                withheld.keys.contains { text.contains("${\($0)}") } ? text : nil
            }
            shown[name] =
                self.disclosure.shownSettings[name] == nil
                ? written ?? value : withheld[name] ?? value
        }
    }

    /// The program's arguments, with placeholders; nil unless the command line names a program.
    var shownProgram: [String]? {
        guard case .command(let arguments) = self.traffic else { return nil }
        return self.disclosure.shownCommand?.program ?? arguments
    }
}
