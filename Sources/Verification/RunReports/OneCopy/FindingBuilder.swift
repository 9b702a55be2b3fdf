import JSON

/// Describes a deviation for a report: its calls beside those of one copy, and its diagram.
struct FindingBuilder {
    let profile: JourneyProfile
    let trial: Trial
    let deviation: Deviation
    let volatility: Volatility

    private static let valueLengthMax = 120

    func build() -> RunReport.Finding {
        let diagnosis = Diagnosis(self.deviation, of: self.trial, in: self.profile)
        let (play, anomaly) = (self.deviation.play, diagnosis.anomaly)
        var finding = RunReport.Finding()
        finding.trial = self.trial.name
        finding.title = self.trial.title
        finding.class = self.deviation.class
        finding.anomaly = anomaly.rawValue
        finding.fix = anomaly.fix(given: diagnosis.circumstances)
        finding.calls = play.calls.map { self.describe($0, at: $0.slot) }
        for (region, reads) in play.finals.enumerated() {
            let all = reads.map {
                self.describe(
                    $0,
                    at: .final(region: region, customer: $0.plan.customer, step: $0.plan.step)
                )
            }
            // Other customers and regions usually read the same wrong value.
            for read in all
            where read.oneCopy != nil
                && !finding.calls.contains(where: {
                    $0.isFinal && ($0.request, $0.result) == (read.request, read.result)
                })
            {
                finding.calls.append(read)
            }
        }
        finding.observations = self.observations
        finding.events = self.events
        return finding
    }

    private func describe(_ call: Play.Call, at slot: Outcome.Slot) -> RunReport.Finding.Call {
        var row = RunReport.Finding.Call()
        row.customer = self.profile.name(ofCaller: call.plan.customer)
        row.region = self.profile.regions[call.plan.region]
        row.request = call.request
        row.status = call.status
        row.body = call.excerpt
        row.isResponseLost = call.plan.isHidden && !call.isHit
        if case .final = slot { row.isFinal = true }
        row.requests = call.requests
        if self.deviation.closest == nil, self.deviation.slots.contains(slot), call.isFailure {
            row.oneCopy = "no error"
        }
        guard !call.plan.isHidden, self.deviation.slots.contains(slot),
            let closest = self.deviation.closest
        else { return row }
        let (own, other) = (
            self.value(of: self.deviation.play, at: slot), self.value(of: closest, at: slot)
        )
        guard let own, let other, own["status"] == other["status"] else {
            row.oneCopy =
                other.map { $0["status"]?.numberText ?? "no response" }
                ?? "the journey ends earlier"
            return row
        }
        let part = own["body"] == other["body"] ? "location" : "body"
        let (left, right) = (own[part] ?? .null, other[part] ?? .null)
        let path =
            left.firstDifference(from: right, at: part == "body" ? "$" : "Location")?.path ?? "$"
        let isCounter = self.volatility.counters.contains(Field(step: call.plan.step, path: path))
        let show = { (value: JSONValue) in Self.describe(value, at: path, isCounter: isCounter) }
        row.difference = "\(path) is \(show(left))"
        row.oneCopy = show(right)
        // IDs have the numbers of their first occurrences, so the lower one is a repetition.
        if let own = Volatility.number(ofID: show(left)),
            let usual = Volatility.number(ofID: show(right))
        {
            let text = part == "body" ? show(call.body) : call.location ?? ""
            row.difference = "\(path) is \(text)" + (own < usual ? " again" : ", a new value")
            row.oneCopy = own < usual ? "a new value" : "the value of an earlier response"
        }
        return row
    }

    private func value(of play: Play, at slot: Outcome.Slot) -> JSONValue? {
        self.volatility.outcome(of: play, scope: self.deviation.scope)[slot]
    }

    /// Formats the values at a path; a counter's are changes since before the trial.
    private static func describe(_ root: JSONValue, at path: String, isCounter: Bool) -> String {
        var values = [root]
        var rest = path.hasPrefix("$") ? path.dropFirst() : ""
        while !rest.isEmpty {
            let name = rest.dropFirst().prefix { $0 != "." && $0 != "[" }
            values =
                rest.hasPrefix("[")
                ? values.flatMap { $0.array ?? [] } : values.compactMap { $0[String(name)] }
            rest = rest.dropFirst(name.count + 1)
        }
        let text = values.map {
            (isCounter && !$0.text.hasPrefix("-") ? "+" : "") + self.withoutZeros($0).text
        }
        .joined(separator: ", ")
        return text.count > self.valueLengthMax ? text.prefix(self.valueLengthMax) + "…" : text
    }

    private static func withoutZeros(_ value: JSONValue) -> JSONValue {
        if let text = value.numberText {
            return .number(String(text.dropLast(text.hasSuffix(".0") ? 2 : 0)))
        }
        if let elements = value.array { return .array(elements.map(self.withoutZeros)) }
        return value.members.map { .object($0.map { .init($0.name, self.withoutZeros($0.value)) }) }
            ?? value
    }

    private var observations: [String] {
        let play = self.deviation.play
        var sentences = play.incident.map { ["\($0.text)."] } ?? []
        for effects in play.outside where self.deviation.slots.contains(.outside(effects.service)) {
            let usual = self.deviation.closest?.outside.first { $0.service == effects.service }
            let calls =
                "\(effects.service) got \(effects.count) \(effects.count == 1 ? "call" : "calls")"
            sentences.append(
                usual.map { "\(calls); on one copy: \($0.count)." }
                    ?? "\(calls), of which \(effects.repeated) broke its rule once."
            )
        }
        if self.trial.kind == .index || self.trial.kind == .race,
            let index = play.calls.filter(\.hasEffect).flatMap(\.requests).compactMap(\.index).first
        {
            sentences.append("A call read the index \(index), which can miss a recent write.")
        }
        if self.deviation.hasDifferentRegions {
            sentences.append("The final reads were right in some regions, and wrong in others.")
        }
        if let item = self.deviation.replacedItem {
            sentences.append(
                "A later customer in another region got the key of A's item \(item), "
                    + "and replaced it."
            )
        }
        for (winner, loser) in play.conflicts.prefix(3) {
            let name = { (change: Play.Delivery) in
                "the \(change.isExpiry ? "expiry" : change.isDelete ? "delete" : "write") in "
                    + "\(self.profile.regions[change.source])"
            }
            sentences.append(
                "Both regions changed \(loser.item) before replication, "
                    + "and \(name(winner)) replaced \(name(loser))."
            )
        }
        var seen: Set<String> = []
        return sentences.filter { seen.insert($0).inserted }
    }

    /// Draws each call once, and one arrow for its changes to each region.
    private var events: [RunReport.Finding.Event] {
        let play = self.deviation.play
        var events: [RunReport.Finding.Event] = []
        // The calls of a recheck come from several plays, whose deliveries are long over.
        guard self.trial.kind != .recheck else { return [] }
        for (index, call) in play.calls.enumerated() {
            let source = play.deliveries.first { $0.call == index }?.source
            events.append(
                .init {
                    $0.kind = source != nil || call.hasEffect ? .write : .read
                    $0.region = call.plan.region
                    $0.id = "\(index)"
                    $0.label =
                        "\(self.profile.label(of: call.plan)): "
                        + (call.status.map { "\($0)" } ?? "no response")
                }
            )
            var drawn: Set<[Int]> = []
            let losses = play.conflicts.filter {
                $0.winner.position == index + 1 && $0.winner.call != $0.loser.call
                    && !$0.winner.isExpiry
            }
            for change in play.deliveries where change.position == index + 1 && change.call <= index
            {
                let loss = losses.first {
                    $0.winner.call == change.call && $0.winner.destination == change.destination
                }
                guard change.destination != play.calls[change.call].plan.region, !change.isExpiry,
                    drawn.insert([change.call, change.destination]).inserted
                else { continue }
                events.append(
                    .init {
                        $0.kind = .deliver
                        $0.region = change.destination
                        $0.id = "\(change.call)"
                        $0.winner = loss.map { "\($0.winner.call)" }
                        $0.loser = loss.map { "\($0.loser.call)" }
                    }
                )
            }
        }
        return events
    }
}
