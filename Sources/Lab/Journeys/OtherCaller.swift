import Topology
import YAML

/// One entry of `customers.others`: a party, such as a warehouse, that acts on a journey's data.
struct OtherCaller: Sendable {
    let name: String
    var steps: [JourneyStep]
    /// The number of the journey's steps that must precede it, because they save its values.
    let earliestPosition: Int

    /// Each one adds trials for every point of the journey.
    fileprivate static let countMax = 10
}

extension YAMLConfigReader {
    mutating func readOthers(
        _ node: YAMLNode?,
        beside journey: [JourneyStep],
        reachesFunctions: (String) -> Bool
    ) -> [OtherCaller] {
        guard let node else { return [] }
        guard case .mapping = node.content,
            let entries = self.readEntries(node, of: "others", under: " under others"),
            entries.count <= OtherCaller.countMax
        else {
            self.reportError(
                line: node.line,
                "others must name up to \(OtherCaller.countMax) lists of calls, "
                    + "such as {warehouse: [\"POST /orders/{id}/ship\"]}"
            )
            return []
        }
        return entries.compactMap { entry in
            let name = Self.quoted(entry.key)
            guard !entry.key.isEmpty, entry.key.utf8.allSatisfy(JourneyText.isNameByte) else {
                self.reportError(line: entry.line, "name \(name) with letters, digits, - and _")
                return nil
            }
            guard (1...JourneySettings.stepsMax).contains(entry.value.elements.count) else {
                self.reportError(
                    line: entry.line,
                    "\(name) must list 1 to \(JourneySettings.stepsMax) calls, "
                        + "such as [\"POST /orders/{id}/ship\"]"
                )
                return nil
            }
            let steps = self.readSteps(
                entry.value,
                after: journey,
                reachesFunctions: reachesFunctions
            )
            guard let steps else { return nil }
            if steps.contains(where: { $0.readsConfirmedData || $0.retries > 0 }) {
                self.reportError(
                    line: entry.line,
                    "the calls of \(name) take no recheck, fresh or retries; "
                        + "put such a step into the journey"
                )
            }
            let used = Set(steps.flatMap(\.placeholders))
            let last = journey.lastIndex { $0.saves.contains { used.contains($0.name) } }
            return OtherCaller(name: entry.key, steps: steps, earliestPosition: (last ?? -1) + 1)
        }
    }
}
