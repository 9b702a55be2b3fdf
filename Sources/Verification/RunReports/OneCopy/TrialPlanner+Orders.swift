/// The orders of calls and deliveries in two regions.
extension TrialPlanner {
    /// The calls that run beside a customer's journey, with that customer's values.
    struct Companion {
        var kind: Trial.Kind
        var caller: Int
        var steps: Range<Int>
        /// The number of the journey's calls that must precede these.
        var earliestPosition: Int

        func calls(in region: Int) -> [PlannedCall] {
            self.steps.map { PlannedCall(customer: self.caller, step: $0, region: region) }
        }
    }

    /// The most orders of two callers for each point at which replication stops.
    ///
    /// Six changing calls have 924 orders. Each further call multiplies them by almost four.
    private static let ordersMax = 924

    /// The others, and a second device for each of the journey's changes.
    var companions: [Companion] {
        let others = self.profile.others.enumerated().map { index, other in
            Companion(
                kind: .others,
                caller: Caller.firstOther + index,
                steps: other.steps,
                earliestPosition: other.earliestPosition
            )
        }
        let repeatable = self.profile.changes.filter {
            !self.profile.steps[$0].writesOnlyInBackground
        }
        return others
            + repeatable.map {
                Companion(
                    kind: .device,
                    caller: Caller.secondDevice,
                    steps: $0..<$0 + 1,
                    earliestPosition: $0
                )
            }
    }

    mutating func planOrders(in first: Int, and second: Int) {
        for (from, to) in [(first, second), (second, first)] { self.planMoves(from: from, to: to) }
        if self.profile.hasRivals { self.planRivals(in: [first, second]) }
        for companion in self.companions {
            self.planOrders(beside: companion, in: second, of: first)
            // A service may treat its regions differently for each kind of caller.
            if companion.kind == .others {
                self.planOrders(beside: companion, in: first, of: second)
            }
        }
        for step in self.profile.changes where self.profile.steps[step].hasRetries {
            for (from, to) in [(first, second), (second, first)] {
                self.planRetry(of: step, from: from, to: to)
            }
        }
    }

    private mutating func planMoves(from: Int, to: Int) {
        for step in (0..<self.profile.length).dropFirst() {
            let earlier =
                self.profile.canHoldReplication ? self.profile.changes.filter { $0 < step } : []
            // With nothing held before the move, only later changes can cross each other.
            for held in earlier.isEmpty ? [step] : earlier {
                let title =
                    "the customer moves to \(self.profile.regions[to]) before call \(step + 1)"
                    + (held < step ? ", ahead of the data of call \(held + 1)" : "")
                let before = self.calls(..<held, in: from) + self.hold
                self.add(
                    .move,
                    title,
                    before + self.calls(held..<step, in: from) + self.calls(step..., in: to)
                )
            }
        }
    }

    /// Items replicate separately, also those of a transaction.
    mutating func planPartialMoves() {
        for held in self.profile.changes where held + 1 < self.profile.length {
            let count = self.profile.steps[held].replicatedItemCount
            guard count > 1 else { continue }
            self.unlistedCount += max(0, count - Self.positionsMax)
            let before = self.calls(..<held, in: 0) + self.hold + self.calls(held...held, in: 0)
            for item in 0..<min(count, Self.positionsMax) {
                let title =
                    "the customer moves to \(self.profile.regions[1]) before call \(held + 2), "
                    + "ahead of one of the \(count) items of call \(held + 1)"
                let after = self.calls((held + 1)..., in: 1)
                self.add(.move, title, before + [.deliver(region: 1, exceptItem: item)] + after)
            }
        }
    }

    /// The calls before which replication stops; without replication, one order has all calls.
    private var holdPositions: [Int] {
        guard self.profile.canHoldReplication else { return [0] }
        return self.profile.changes.map { $0 == self.profile.changes.first ? 0 : $0 }
    }

    /// Returns every merge of two callers' calls, and counts those beyond the limit.
    private mutating func listOrders(of first: [PlannedCall], and second: [PlannedCall])
        -> [[PlannedCall]]
    {
        let units = [first, second].map { self.profile.units(of: $0)[...] }
        let orders = interleavings(units[0], units[1], limit: Self.ordersMax + 1)
        self.unlistedCount += max(0, orders.count - Self.ordersMax)
        return orders.prefix(Self.ordersMax).map { Array($0.joined()) }
    }

    private func describe(_ order: [PlannedCall]) -> String {
        "in the order " + order.map(self.profile.label).joined(separator: " ")
    }

    private mutating func planRivals(in regions: [Int]) {
        let names = regions.map { self.profile.regions[$0] }.joined(separator: " and ")
        for start in self.holdPositions {
            let calls = regions.enumerated().map { customer, region in
                Script(self.calls(start..., in: region, of: customer)).calls
            }
            let before =
                self.calls(..<start, in: regions[0])
                + self.calls(..<start, in: regions[1], of: Caller.rival) + self.hold
            for order in self.listOrders(of: calls[0], and: calls[1]) {
                let title = "two customers in \(names), \(self.describe(order))"
                self.add(.rivals, title, before + order.map { .call($0) })
            }
        }
    }

    private mutating func planOrders(beside companion: Companion, in region: Int, of home: Int) {
        let earliest = companion.earliestPosition
        // A device that lacks the customer's earlier data is a customer who has moved.
        let starts = self.holdPositions.filter {
            companion.kind == .others || !self.profile.canHoldReplication
                || !self.profile.changes.contains(where: ($0..<max($0, earliest)).contains)
        }
        let caller =
            companion.kind == .others
            ? self.profile.name(ofCaller: companion.caller) : "a second device"
        let places =
            "\(self.profile.regions[region]) beside a customer in \(self.profile.regions[home])"
        for start in starts {
            let first = max(start, earliest)
            let own = Script(self.calls(first..., in: home)).calls
            let before =
                self.calls(..<start, in: home) + self.hold + self.calls(start..<first, in: home)
            let lag =
                self.profile.canHoldReplication ? ", ahead of the data of call \(start + 1)" : ""
            for order in self.listOrders(of: own, and: companion.calls(in: region)) {
                let title = "\(caller) calls \(places)\(lag), \(self.describe(order))"
                self.add(companion.kind, title, before + order.map { .call($0) })
            }
        }
    }

    private mutating func planRetry(of step: Int, from: Int, to: Int) {
        var call = PlannedCall(customer: Caller.customer, step: step, region: from)
        call.isHidden = true
        let title =
            "the response to call \(step + 1) is lost, "
            + "and the retry goes to \(self.profile.regions[to])"
        self.add(
            .retry,
            title,
            self.calls(..<step, in: from) + self.hold + [.call(call)] + self.calls(step..., in: to)
        )
    }

    mutating func planIndexes() {
        let first = self.profile.changes.first
        for held in self.profile.changes {
            let start = held == first ? 0 : held
            let before = self.calls(..<start, in: 0)
            let title = "indexes lag from call \(start + 1) on"
            self.add(.index, title, before + [.holdIndexes] + self.calls(start..., in: 0))
            guard self.profile.hasRivals else { continue }
            let rest = self.calls(start..., in: 0) + self.calls(start..., in: 0, of: Caller.rival)
            self.add(
                .index,
                title + ", for two customers",
                before + self.calls(..<start, in: 0, of: Caller.rival) + [.holdIndexes] + rest
            )
        }
    }
}
