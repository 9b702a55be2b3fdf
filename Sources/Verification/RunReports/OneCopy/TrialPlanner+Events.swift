/// The untimely events within a call, and after the last one.
extension TrialPlanner {
    /// Returns the positions of a step's requests that another call can precede.
    private func racePositions(of step: Int) -> [Int] {
        let count = min(self.profile.steps[step].requestCount, Self.positionsMax)
        return Array(stride(from: 2, through: count, by: 1))
    }

    mutating func planRaces(at step: Int) {
        let profile = self.profile.steps[step]
        self.unlistedCount += max(0, profile.requestCount - Self.positionsMax)
        for request in self.racePositions(of: step) {
            for region in 0...1 {
                var call = PlannedCall(customer: Caller.customer, step: step, region: 0)
                let place =
                    "in \(self.profile.regions[region]) before request \(request) "
                    + "of call \(step + 1)"
                let (before, after) = (self.calls(..<step, in: 0), step + 1)
                if self.profile.hasRivals {
                    let rival = Caller.rival
                    call.rival = .init(
                        request: request,
                        customer: rival,
                        step: step,
                        region: region
                    )
                    let rest =
                        self.calls(after..., in: 0) + self.calls(after..., in: region, of: rival)
                    self.add(
                        .race,
                        "a rival runs " + place,
                        before + self.calls(..<step, in: region, of: rival) + [.call(call)] + rest
                    )
                }
                guard profile.hasRetries else { continue }
                call.rival = .init(request: request, customer: 0, step: step, region: region)
                call.isHidden = true
                self.add(
                    .race,
                    "a retry runs " + place,
                    before + [.call(call)] + self.calls(after..., in: region)
                )
            }
        }
    }

    /// Runs each change of a companion within each change of the journey, and the reverse.
    ///
    /// Both call one region, because the orders already cover two regions that miss each other.
    mutating func planRacesOfSecondCallers() {
        for companion in self.companions {
            let calls = companion.calls(in: 0)
            for step in self.profile.changes where step >= companion.earliestPosition {
                let own = PlannedCall(customer: Caller.customer, step: step, region: 0)
                for (index, other) in calls.enumerated()
                where self.profile.steps[other.step].isChange {
                    let before = self.calls(..<step, in: 0) + calls[..<index].map { .call($0) }
                    let after =
                        calls[(index + 1)...].map { Script.Action.call($0) }
                        + self.calls((step + 1)..., in: 0)
                    self.planRaces(of: other, within: own, before: before, after: after)
                    // Two calls of one step have the same requests.
                    guard other.step != step else { continue }
                    self.planRaces(of: own, within: other, before: before, after: after)
                }
            }
        }
    }

    private mutating func planRaces(
        of inner: PlannedCall,
        within outer: PlannedCall,
        before: [Script.Action],
        after: [Script.Action]
    ) {
        for request in self.racePositions(of: outer.step) {
            var call = outer
            call.rival = .init(
                request: request,
                customer: inner.customer,
                step: inner.step,
                region: inner.region
            )
            let title =
                "\(self.profile.label(of: inner)) runs before request \(request) of "
                + self.profile.label(of: outer)
            self.add(.race, title, before + [.call(call)] + after)
        }
    }

    /// Fails each write, and kills the copy before each one that follows another effect.
    ///
    /// A call can undo its work after an error, but not after a kill.
    mutating func planFailures() {
        for step in self.profile.changes {
            let own = PlannedCall(customer: Caller.customer, step: step, region: 0)
            let (before, after) = (self.calls(..<step, in: 0), self.calls((step + 1)..., in: 0))
            self.planFailures(of: own, named: "call \(step + 1)", before: before, after: after)
        }
        for companion in self.companions where companion.kind == .others {
            let calls = companion.calls(in: 0)
            let position = self.profile.others[companion.caller - Caller.firstOther].usualPosition
            for (index, call) in calls.enumerated() {
                self.planFailures(
                    of: call,
                    named: self.profile.label(of: call),
                    before: self.calls(..<position, in: 0) + calls[..<index].map { .call($0) },
                    after: self.calls(position..., in: 0)
                )
            }
        }
    }

    private mutating func planFailures(
        of plan: PlannedCall,
        named name: String,
        before: [Script.Action],
        after: [Script.Action]
    ) {
        let step = self.profile.steps[plan.step]
        self.unlistedCount += max(0, step.writeCount - Self.positionsMax)
        for write in stride(from: 1, through: min(step.writeCount, Self.positionsMax), by: 1) {
            var call = plan
            call.failingWrite = write
            self.add(.fail, "write \(write) of \(name) fails", before + [.call(call)] + after)
            guard write > 1 || step.callsOutside else { continue }
            call.killsCopy = true
            let title = "the copy is killed before write \(write) of \(name)"
            self.add(.kill, title, before + [.call(call)] + after)
        }
    }

    /// Lets the items of one call expire in the regions that lack the later calls' changes.
    mutating func planExpiries() {
        guard self.profile.canHoldReplication else { return }
        for step in self.profile.changes {
            for held in self.profile.changes where held > step {
                for lifetime in self.profile.steps[step].lifetimes {
                    var script = Script(
                        self.calls(..<held, in: 0) + self.hold + self.calls(held..., in: 1)
                    )
                    // TTL counts in whole seconds.
                    script.idleSeconds = lifetime + 1
                    let title =
                        "the customer moves to \(self.profile.regions[1]) before call \(held + 1), "
                        + "and replication waits until the items of call \(step + 1) have expired"
                    self.add(.expiry, title, script)
                }
            }
        }
    }
}
