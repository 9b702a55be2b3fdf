import CommandKit
import Topology

/// Why a line of an experiment is not understood, and what would be.
struct LineError: Error {
    var message: String

    /// A word that is none of the known ones; `heading` goes before their list.
    static func unknown(
        _ what: String,
        _ word: String,
        among known: [String],
        heading: String
    ) -> LineError {
        let list = "; \(heading) " + known.joined(separator: ", ")
        let hint = Suggestion.clause(for: word, among: known, otherwise: list)
        return LineError(message: "unknown \(what) \(PlanReader.quoted(word))\(hint)")
    }
}

extension UsageError {
    /// Every fault of an experiment's file; `page` is where its keys are explained.
    init(experiment error: TopologyError) {
        self.init(
            "this experiment cannot be run" + error.faults.map { "\n  \($0.description)" }.joined(),
            hint: "Correct it, and run it again. To list the built-in experiments: atoll run"
        )
    }
}
