import Dashboard
import Primitives
import Simulation

/// Faults as people made them: what begins and ends together is one, such as a region that is cut
/// off, which a simulation does link by link.
struct FilmedFaults {
    private struct Group {
        var spans: [Footage.FaultSpan]
        /// As an experiment's file has it.
        var step: String?

        var title: String {
            if let step { return step }
            let rest = self.spans.count - 1
            return self.spans[0].text + (rest > 0 ? ", and \(rest) more" : "")
        }
    }

    private var groups: [Group] = []

    /// `steps` are those of the experiment that the run was: when each began, and its text.
    init(_ footage: Footage, steps: [(at: Instant, text: String)]) {
        for span in footage.faults {
            let place = self.groups.lastIndex { group in
                let other = group.spans[0]
                return other.from == span.from && other.to == span.to && span.to != span.from
            }
            if let place {
                self.groups[place].spans.append(span)
            } else {
                let step = steps.first { $0.at == span.from }
                self.groups.append(Group(spans: [span], step: step?.text))
            }
        }
    }

    var bands: [FaultBand] {
        self.groups.enumerated().map { number, group in
            let first = group.spans[0]
            var band = FaultBand(
                id: "f\(number + 1)",
                kind: first.kind.rawValue,
                title: group.title,
                from: FilmTime.microseconds(first.from.nanoseconds),
                state: first.to == nil ? .inForce : .healed
            )
            band.to = first.to.map { FilmTime.microseconds($0.nanoseconds) }
            band.until = first.until.map { FilmTime.microseconds($0.nanoseconds) }
            band.regions = Set(group.spans.flatMap(\.regions)).sorted()
            band.nodes = Set(group.spans.flatMap(\.nodes)).sorted()
            return band
        }
    }
}
