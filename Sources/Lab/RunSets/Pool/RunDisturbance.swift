import Experiments
import RunReports

/// The evidence in a run's own results that the machine's load or another run disturbed it.
struct RunDisturbance {
    let report: RunReport?
    let output: String

    var isOverloaded: Bool { self.report?.showsOverload ?? false }

    /// Whether a program found its port taken before any fault could be the cause.
    var hasPortConflict: Bool {
        guard self.report?.verdict != .passed else { return false }
        let outputs = (self.report?.parts ?? []).flatMap { run in
            run.services.filter { !$0.mayExit }.flatMap(\.exits).map(\.lastOutput) + [
                run.verify?.lastOutput ?? ""
            ]
        }
        let text = (self.output + outputs.joined()).lowercased()
        guard text.contains("address already in use") || text.contains("eaddrinuse") else {
            return false
        }
        guard let report = self.report, let fault = report.faults.compactMap(\.from).min()
        else { return true }
        return report.expectations.contains { $0.breachedAt ?? fault < fault }
    }
}
