import JSON

/// Names a deviation and chooses its fix, from the requests and the deliveries of its play.
struct Diagnosis {
    private typealias Request = RunReport.Finding.Request

    private let deviation: Deviation
    private let trial: Trial
    private let profile: JourneyProfile
    private let conflicts: [(winner: Play.Delivery, loser: Play.Delivery)]

    private var play: Play { self.deviation.play }
    private var script: Script { self.trial.script }

    init(_ deviation: Deviation, of trial: Trial, in profile: JourneyProfile) {
        (self.deviation, self.trial, self.profile) = (deviation, trial, profile)
        // Two deletes of one item leave the same result in either order.
        self.conflicts = deviation.play.conflicts.filter {
            !$0.winner.isDelete || !$0.loser.isDelete
        }
    }

    // MARK: The name

    /// The first rule that fits gives the name.
    ///
    /// 1. A crash, a hang, a drift or a refusal is its own anomaly.
    /// 2. After an injected failure, a call hid the error or left part of its work.
    /// 3. A second caller succeeded whom one copy refuses: a second winner, or else write skew.
    /// 4. An outside service got more calls than on one copy.
    /// 5. Otherwise the data tells, or nothing does.
    var anomaly: Anomaly {
        if let incident = self.play.incident {
            guard case .crash = incident else { return .hang }
            return .crash
        }
        switch self.deviation.class {
        case .drift: return .drift
        case .rejection: return .refusal
        case .transient: return self.script.hasSecondCaller ? .staleRead : self.singleCallerRead
        case .lasting: break
        }
        if self.trial.kind == .recheck {
            return self.deviation.replacedItem == nil ? .undetermined : .keyCollision
        }
        let isRetried = self.play.calls.contains(where: \.plan.isHidden)
        if [.fail, .kill].contains(self.trial.kind), !(self.hasOutsideExcess && isRetried) {
            let isHidden = self.play.calls.contains { $0.isHit && $0.isAccepted }
            return isHidden && !self.hasOutsideExcess ? .hiddenError : .halfTransaction
        }
        if self.conflicts.contains(where: \.winner.isExpiry) { return .expiryAgainstUpdate }
        if self.script.hasSecondCaller, let winner = self.secondWinner {
            // A lookup of the contested value is a claim, even if each winner has its own item.
            let isLookup = winner.requests.contains { $0.index != nil || $0.operation == "Scan" }
            return isLookup || !self.commonItems.isEmpty ? .twoWinners : .writeSkew
        }
        if self.hasOutsideExcess, !self.hasUnexpectedOutsideCall { return .repeatedCall }
        let anomaly = self.anomalyOfData
        // A customer who meets only the missing item has an ordinary stale read.
        guard anomaly == .readYourWrites, self.script.deliversPart, self.movesToSeveralItems
        else { return anomaly }
        return self.hasTransaction ? .halfTransaction : .causalOrder
    }

    private var singleCallerRead: Anomaly {
        self.script.hasRetry ? .repeatedEffect : .readYourWrites
    }

    private var anomalyOfData: Anomaly {
        if self.conflicts.contains(where: { $0.winner.isDelete != $0.loser.isDelete }) {
            return .deleteAgainstUpdate
        }
        if !self.script.hasSecondCaller, !self.deviation.dependsOnFinals {
            return self.singleCallerRead
        }
        if self.deviation.hasDifferentRegions { return .regionsDiffer }
        if self.script.hasSecondCaller { return self.anomalyOfTwoCallers }
        if self.script.hasRetry { return .repeatedEffect }
        if self.trial.kind == .plain {
            return self.profile.hasBackgroundWork ? .repeatedEffect : .undetermined
        }
        return self.conflicts.isEmpty ? .readYourWrites : .lostUpdate
    }

    private var anomalyOfTwoCallers: Anomaly {
        guard self.conflicts.isEmpty, self.commonItems.isEmpty else {
            let usual = Set(self.deviation.closest?.items.keys.map { $0 } ?? [])
            // One copy gave each customer a new item, so the key is neither fixed nor shared.
            let isIssuedKey = { (item: String) in
                !usual.isEmpty && !usual.contains(item) && !self.play.isNamed(in: item)
            }
            let areIssued =
                !self.conflicts.isEmpty && self.conflicts.map(\.loser.item).allSatisfy(isIssuedKey)
            if self.script.customerCount == 2, areIssued, !self.hasCounter { return .keyCollision }
            let deletes = self.contestedWrites.count { $0.operation == "DeleteItem" }
            let isMixed = deletes > 0 && deletes < self.contestedWrites.count
            return isMixed && self.conflicts.isEmpty ? .deleteAgainstUpdate : .lostUpdate
        }
        let hasDecided = self.play.calls.contains { call in
            call.hasEffect && (call.requests.first?.isWrite == false || self.hasTransaction)
        }
        return hasDecided ? .writeSkew : .undetermined
    }

    // MARK: The fix

    /// The observations that select the anomaly's fix.
    var circumstances: Set<Anomaly.Circumstance> {
        let requests = self.play.calls.flatMap(\.requests)
        let writes = self.contestedWrites
        let finals = self.differingFinals
        let isStrong = writes.allSatisfy { self.profile.strongTables.contains($0.table ?? "") }
        // Calls that reach one region by chance do not show that the service keeps them there.
        let isRouted =
            self.play.hasCrossedRegions && self.conflicts.isEmpty
            && Set(writes.map(\.region)).count == 1
        let hit = self.play.calls.first(where: \.isHit)
        let observations: [Anomaly.Circumstance: Bool] = [
            .counter: self.hasCounter,
            .collection: self.hasCollection,
            .writingRead: self.play.calls.contains {
                !self.profile.steps[$0.plan.step].isChange && !$0.writes.isEmpty
            },
            .conditions: !writes.isEmpty && writes.allSatisfy { $0.hasCondition != false },
            .unguardedClaim: self.commonItems.isEmpty
                || writes.contains { $0.hasCondition == false },
            .readThenWrite: self.hasReadThenWrite,
            .singleWriter: isStrong || isRouted,
            .strongTable: isStrong && !writes.isEmpty,
            .localFallback: self.trial.kind == .cut,
            .failedRequest: hit != nil,
            .outsideCall: hit.map { $0.outsideCallCount > 0 && $0.writes.isEmpty } == true,
            .laggingIndex: self.trial.kind == .index && requests.contains { $0.index != nil },
            .transactions: self.hasTransaction,
            .workInEveryRegion: self.trial.kind == .plain,
            .cache: finals.contains(where: \.requests.isEmpty),
            .regionalTable: (requests + finals.flatMap(\.requests)).contains {
                self.profile.regionalTables.contains($0.table ?? "")
            },
        ]
        return Set(observations.filter(\.value).keys)
    }

    // MARK: Observations

    /// The items that both callers wrote.
    ///
    /// The log has only the first item of a transaction, which may be a mere check.
    private var commonItems: Set<String> {
        let written = [true, false].map { isFirst in
            let calls = self.play.calls.filter { ($0.plan.customer == Caller.customer) == isFirst }
            let writes = calls.flatMap(\.writes).filter { $0.operation != "TransactWriteItems" }
            return Set(writes.map(\.itemName))
        }
        return written[0].intersection(written[1]).union(self.conflicts.map(\.loser.item))
    }

    /// The writes to the items that two regions or callers wrote; else each caller's last ones.
    ///
    /// Of each caller's writes to an item in a region only the last counts, and not its creation.
    private var contestedWrites: [Request] {
        let items = self.commonItems
        let writes = self.play.calls.flatMap { call in
            call.writes.map { (caller: call.plan.customer, request: $0) }
        }
        let contested = writes.filter { items.contains($0.request.itemName) }.groupedInOrder {
            ["\($0.caller)", $0.request.region, $0.request.itemName]
        }
        guard contested.isEmpty else { return contested.compactMap(\.last?.request) }
        let changes = self.play.calls.filter { !$0.writes.isEmpty }
        return changes.groupedInOrder(by: \.plan.customer).flatMap { $0.last?.writes ?? [] }
    }

    private var hasCounter: Bool {
        self.contestedWrites.contains(where: \.isIncrement) && !self.hasCollection
    }

    /// Whether a contested write adds an element to a list or a set.
    private var hasCollection: Bool {
        self.contestedWrites.contains { write in
            let words = (write.update ?? "").split { " ,(".contains($0) }.map(String.init)
            let added = zip(words, words.dropFirst()).filter { $0.0.uppercased() == "ADD" }
            let item = self.play.items[write.itemName]?.value
            return words.contains("list_append")
                || added.contains { item?[$0.1].map { $0["N"] == nil } == true }
        }
    }

    /// Whether a call read a contested item, and then replaced it without a condition.
    private var hasReadThenWrite: Bool {
        let items = Set(self.contestedWrites.map(\.itemName))
        return self.play.calls.contains { call in
            call.requests.indices.contains { index in
                let write = call.requests[index]
                return write.isWrite && write.hasCondition == false && !write.isIncrement
                    && items.contains(write.itemName)
                    && call.requests[..<index].contains {
                        !$0.isWrite && $0.itemName == write.itemName
                    }
            }
        }
    }

    private var differingFinals: [Play.Call] {
        self.play.finals.enumerated().flatMap { region, reads in
            reads.filter {
                self.deviation.slots.contains(
                    .final(region: region, customer: $0.plan.customer, step: $0.plan.step)
                )
            }
        }
    }

    /// A call that succeeded, and that the most similar play on one copy refuses.
    private var secondWinner: Play.Call? {
        self.play.calls.first { call in
            guard call.hasEffect, let status = call.status, status < 400,
                self.deviation.slots.contains(call.slot),
                let onOneCopy = self.deviation.closest?.call(like: call)
            else { return false }
            return onOneCopy.status.map { $0 >= 400 } ?? false || !onOneCopy.hasEffect
        }
    }

    private func usualCount(of effects: Play.OutsideEffects) -> Int? {
        self.deviation.closest?.outside.first { $0.service == effects.service }?.count
    }

    private var hasOutsideExcess: Bool {
        self.play.outside.contains { $0.repeated > 0 || $0.count > self.usualCount(of: $0) ?? .max }
    }

    /// Whether the play called a service once that the most similar play on one copy never calls.
    private var hasUnexpectedOutsideCall: Bool {
        self.play.outside.contains { $0.count == 1 && self.usualCount(of: $0) == 0 }
    }

    /// Whether the calls in the second region may use more than one item.
    private var movesToSeveralItems: Bool {
        let requests = self.play.calls.filter { $0.plan.region == 1 }.flatMap(\.requests)
        return Set(requests.map(\.itemName)).count > 1
            || requests.contains { !$0.operation.hasSuffix("Item") || $0.key == nil }
    }

    private var hasTransaction: Bool {
        self.play.calls.contains { $0.requests.contains { $0.operation == "TransactWriteItems" } }
    }
}

extension Deviation {
    /// Whether some regions' final reads are right, and others are not.
    var hasDifferentRegions: Bool {
        let regions = Set(
            self.slots.compactMap { if case .final(let region, _, _) = $0 { region } else { nil } }
        )
        return !regions.isEmpty && regions.count < self.play.finals.count
    }
}

extension RunReport.Finding.Request {
    /// The table and the key, in the form of ``Play/Delivery/item``.
    var itemName: String {
        let terms = (self.key ?? "").split(separator: ",").sorted()
        return "\(self.table ?? "") \(terms.joined(separator: ","))"
    }

    /// Whether the write adds to the value that it finds.
    var isIncrement: Bool {
        guard let update = self.update else { return false }
        let words = update.uppercased().split(whereSeparator: \.isWhitespace)
        return words.contains("ADD") || update.contains("+") || words.contains { $0.hasPrefix("-") }
            || update.contains("-:")
    }
}
