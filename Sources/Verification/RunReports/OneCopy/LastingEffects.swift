import JSON

/// Decides whether a play whose responses differ from one copy has left the same behind.
///
/// A stale total in a response is harmless. It is not if the call has also stored that total, or if
/// it told a customer of a success that another customer has too.
struct LastingEffects {
    /// What a play has stored, in a form that does not depend on which items hold it.
    ///
    /// A counter with one item for each region then equals a counter in a single item.
    private struct StoredData {
        /// The sum of each numeric attribute, by its table and path.
        var sums: [String: Double] = [:]
        var texts: Set<String> = []
        var itemCount = 0
    }

    private let play: Play
    private let scope: OutcomeScope
    private let volatility: Volatility

    init(_ play: Play, scope: OutcomeScope, volatility: Volatility) {
        (self.play, self.scope, self.volatility) = (play, scope, volatility)
    }

    /// Whether some order of the calls has the same effects in all its plays on one copy.
    func areThoseOfOneCopy(among references: [Play]) -> Bool {
        guard self.play.outside.allSatisfy({ $0.repeated == 0 }) else { return false }
        let orders = references.groupedInOrder { reference in
            reference.script?.calls.map { [$0.customer, $0.step, $0.isHidden ? 1 : 0] }
        }
        return orders.contains(where: self.equalThose)
    }

    private func equalThose(of references: [Play]) -> Bool {
        let finals = OutcomeScope(steps: [])
        guard
            let reference = references.first(where: {
                self.volatility.differences(between: self.play, and: $0, scope: finals).isEmpty
            })
        else { return false }
        let slots = self.volatility.differences(
            between: self.play,
            and: reference,
            scope: self.scope
        )
        let calls = self.play.calls.filter { !$0.plan.isHidden && slots.contains($0.slot) }
        let steps = self.volatility.normalizer.profile.steps
        guard !calls.isEmpty, !calls.contains(where: { steps[$0.plan.step].isFresh }),
            calls.allSatisfy({ self.isDuplicate($0) || self.hasSameDecision($0, in: reference) })
        else { return false }
        // A conflict discards one write, which only an identical call can make up for.
        let writes = calls.flatMap(\.writes)
        if !self.play.conflicts.isEmpty {
            let isRepeatable = !writes.contains(where: \.isIncrement)
            guard isRepeatable, calls.allSatisfy(self.isDuplicate) else { return false }
        }
        let areOnlyNumbers = calls.allSatisfy { self.differsOnlyInNumbers($0, from: reference) }
        let knownTables = Set(self.play.items.values.map(\.table))
        // An increment stores the same whatever its call has read.
        let isKnown = { (write: RunReport.Finding.Request) in
            knownTables.contains(write.table ?? "") || areOnlyNumbers && write.isIncrement
        }
        guard writes.allSatisfy(isKnown) else { return false }
        return self.hasSameData(as: references, comparesCount: !areOnlyNumbers)
    }

    /// Whether the customer has made the same call twice, so that two successes are one promise.
    private func isDuplicate(_ call: Play.Call) -> Bool {
        let own = [Caller.customer, Caller.secondDevice]
        let same = self.play.calls.filter {
            $0.plan.step == call.plan.step && own.contains($0.plan.customer)
        }
        return own.contains(call.plan.customer) && same.count > 1
    }

    /// Whether a call succeeds and acts on one copy exactly if it does so in the play.
    private func hasSameDecision(_ call: Play.Call, in reference: Play) -> Bool {
        guard let other = reference.call(like: call) else { return false }
        return (call.isRefusal, call.isFailure, call.hasEffect)
            == (other.isRefusal, other.isFailure, other.hasEffect)
    }

    private func differsOnlyInNumbers(_ call: Play.Call, from reference: Play) -> Bool {
        let shapes = [self.play, reference].map { play in
            var leaves: [String] = []
            let response = self.volatility.outcome(of: play, scope: self.scope)[call.slot]
            response?.forEachLeaf { path, leaf in
                leaves.append(leaf.numberText == nil || path == "$.status" ? leaf.text : path)
            }
            return leaves
        }
        return shapes[0] == shapes[1]
    }

    /// Compares what all references agree on; the rest is an ID or depends on earlier plays.
    private func hasSameData(as references: [Play], comparesCount: Bool) -> Bool {
        let (own, usual) = (self.storedData(of: self.play), references.map(self.storedData))
        let texts = usual.reduce(usual[0].texts) { $0.intersection($1.texts) }
        let sums = usual[0].sums.filter { name, sum in usual.allSatisfy { $0.sums[name] == sum } }
        let counts = Set(usual.map(\.itemCount))
        return texts.isSubset(of: own.texts) && sums.allSatisfy { own.sums[$0.key] == $0.value }
            && (!comparesCount || counts.contains(own.itemCount))
    }

    private func storedData(of play: Play) -> StoredData {
        var data = StoredData()
        for item in play.items.values where item.value != .null {
            data.itemCount += 1
            item.value.forEachLeaf(at: item.table) { path, leaf in
                let stored = leaf.string ?? leaf.text
                guard let text = self.volatility.normalizer.normalize(storedText: stored, of: play)
                else { return }
                if path.hasSuffix(".N"), let number = Double(text) {
                    data.sums[path, default: 0] += number
                } else {
                    data.texts.insert("\(path)=\(text)")
                }
            }
        }
        // Rounding hides the order in which the numbers were added.
        data.sums = data.sums.mapValues { ($0 * 1e6).rounded() }
        return data
    }
}
