import ControlAPI
import DynamoAPI
import EventLoop
import HTTP
import JSON
import RequestFaults

/// Applies each effect to a request for which its rule has reserved a hit.
extension FaultedRequest {
    func apply(_ claim: Claim) {
        switch claim.rule.effect {
        case .error: self.failIfPossible(claim)
        case .expiredIterator: self.reject(claim, with: RequestSummary.expiredIterator)
        case .staleRead, .staleIndex: self.readStale(claim)
        case .shortPage: self.shortenPage(claim)
        case .lostResponse: self.withTables(claim) { self.loseResponse(claim) }
        case .lateWrite: self.withTables(claim) { self.writeLate(claim) }
        case .throttle: self.withTables(claim) { self.throttle(claim) }
        case .unprocessed: self.withTables(claim) { self.leaveUnprocessed(claim) }
        case .transactionConflict:
            self.withTables(claim) {
                self.reject(claim, with: self.summary.conflict(at: claim.positions))
            }
        case .delay, .duplicateDelivery: preconditionFailure("these effects take no request")
        }
    }

    /// Looks up the request's tables, and continues if the effect is still possible.
    private func withTables(_ claim: Claim, then body: @escaping () -> Void) {
        self.describeTables { allExist in
            guard self.revalidate(claim) else { return }
            if allExist { body() } else { self.skipAndForward(claim, reason: "the table does not exist") }
        }
    }

    /// Ends the claim and returns false if the client or the rule went away during a lookup.
    private func revalidate(_ claim: Claim) -> Bool {
        if !self.client.shouldExecute {
            self.releaseClaim(claim, reason: "the client disconnected")
        } else if claim.owner.isRemoved {
            self.skipAndForward(claim, reason: "the fault ended")
        } else {
            return true
        }
        return false
    }

    private func skipAndForward(_ claim: Claim, reason: String) {
        self.releaseClaim(claim, reason: reason)
        self.forwardWithoutEffect()
    }

    /// Gives the client the node's own response, because the effect did not take place.
    private func skipAndRelay(_ outcome: NodeCall.Outcome, claim: Claim, reason: String) {
        self.releaseClaim(claim, reason: outcome.isSuccess ? reason : "the request failed: \(outcome.errorName)")
        self.respond(outcome)
    }

    // MARK: Errors

    private func failIfPossible(_ claim: Claim) {
        guard case .error(let error) = claim.failure, !claim.rule.isEndpointFault else {
            return self.fail(claim)
        }
        let decide = {
            guard error.isPossible(for: self.summary, tables: Array(self.tables.values)) else {
                return self.skipAndForward(claim, reason: "DynamoDB cannot return \(error.name) for this request")
            }
            self.fail(claim)
        }
        if error.dependsOnTables { self.withTables(claim, then: decide) } else { decide() }
    }

    private func fail(_ claim: Claim) {
        if claim.failure == .timeout, claim.owner.definition.deliversInFlight == true,
            self.client.mayWrite, !self.isBackupOperation,
            self.holdAsLateWrite(claim, target: nil, timeoutUs: nil)
        {
            return
        }
        self.recordHit(claim, outcome: "not executed; \(claim.failure.text)")
        self.deliverFailure(claim)
    }

    private func deliverFailure(_ claim: Claim) {
        switch claim.failure {
        case .error(let error): self.client.fail(with: error)
        case .reset:
            self.client.dropRequest()
            self.client.tcp.abort()
        case .timeout:
            self.client.silencedBy = claim.owner
            self.client.blackhole(keepsRequest: false)
            if claim.owner.isRemoved { self.client.tcp.abort() }
        }
    }

    private func reject(_ claim: Claim, with error: ServiceError) {
        let response = InjectedErrorResponse(error)
        self.recordHit(claim, outcome: "not executed; returned \(response.name)")
        if RequestSummary.isThrottle(response.name) {
            self.client.fail(with: response)
        } else {
            self.rejectAsClientError(error)
        }
    }

    private func throttle(_ claim: Claim) {
        var name: String?
        if case .error(let error) = claim.rule.failure { name = error.name }
        let error = self.summary.throttle(
            at: claim.positions,
            region: self.region.name,
            table: claim.positions.first.flatMap { self.tables[self.summary.parts[$0].table] },
            name: name
        )
        self.reject(claim, with: error)
    }

    // MARK: Writes with an unknown outcome

    private func loseResponse(_ claim: Claim) {
        self.send { outcome in
            // A batch of statements succeeds even if all of them fail.
            let slots = self.summary.isBatch ? outcome.json?["Responses"]?.array : nil
            guard outcome.isSuccess, slots?.contains(where: { $0["Error"] == nil }) ?? true else {
                return self.skipAndRelay(outcome, claim: claim, reason: "no statement was applied")
            }
            self.recordHit(claim, outcome: "applied; \(claim.failure.text)")
            self.withholdResponse(claim)(outcome)
        }
    }

    private func writeLate(_ claim: Claim) {
        let target = LateWrite.Target(
            summary: self.summary,
            body: self.body,
            keyNames: self.keyNames
        )
        let timeoutUs = claim.rule.latencyUs ?? EffectRule.latencyUsMax
        guard !self.holdAsLateWrite(claim, target: target, timeoutUs: timeoutUs) else { return }
        self.skipAndForward(claim, reason: "too many late writes are waiting")
    }

    /// Turns the request into a late write; returns false if there is no room for it.
    private func holdAsLateWrite(_ claim: Claim, target: LateWrite.Target?, timeoutUs: UInt64?) -> Bool {
        let write = LateWrite(
            self.nodeRequest(),
            in: self.region,
            heldBy: claim.owner,
            target: target
        )
        guard self.gateway.rules.hold(write, timeout: timeoutUs.map { $0 * 1_000 }) else {
            self.region.lateRequestsDropped += 1
            return false
        }
        self.client.markSent()
        self.recordHit(claim, outcome: "\(claim.failure.text); not yet applied")
        let record = self.withholdResponse(claim)
        write.whenDone { outcome in
            record(outcome)
            let end = outcome.isSuccess ? "applied late" : "failed late: \(outcome.errorName)"
            claim.owner.setOutcome("\(claim.failure.text); \(end)", ofHit: claim.number)
        }
        return true
    }

    /// Gives the client the rule's failure; returns the function that records the true outcome.
    private func withholdResponse(_ claim: Claim) -> (NodeCall.Outcome) -> Void {
        let record = self.client.record
        var audit: ((ObservedResponse?) -> Void)?
        if case .error = claim.failure, self.client.isWaiting {
            record?.recordWithheldResponse()
            record?.recordDisconnect()
            // In a history, a client has at most one request in flight.
            self.client.historyClientID = nil
        } else {
            self.client.blackhole(keepsRequest: false)
            audit = self.client.onEnd.take()
        }
        self.client.record = nil
        self.deliverFailure(claim)
        return { outcome in
            switch outcome {
            case .responded(let response, let parser):
                record?.recordResponse(response, bytes: parser.bytes)
                let body = parser.bytes[response.body]
                audit?(ObservedResponse(status: response.status, body: body, requestID: []))
            case .unsent:
                record?.recordRejection(outcome.errorName)
                audit?(nil)
            case .lost:
                record?.recordLostResponse(outcome.errorName)
                audit?(ObservedResponse(status: 500, body: [], requestID: []))
            }
        }
    }

    // MARK: Reads

    private func readStale(_ claim: Claim) {
        let (effect, selector) = (claim.rule.effect.rawValue, claim.owner.definition.selector)
        let query = [
            (RequestEffect.parameter, effect), ("table", claim.rule.filter.table),
            ("key", selector.key),
        ]
        .compactMap { name, value in value.map { "\(name)=\(PercentCoding.encoded($0))" } }
        self.send(query: "?" + query.joined(separator: "&")) { outcome in
            guard outcome.isSuccess, outcome.confirmsEffect else {
                return self.skipAndRelay(outcome, claim: claim, reason: "there was no earlier state to return")
            }
            self.recordHit(claim, outcome: "returned an earlier state")
            // The node's response already has the header.
            self.client.appliedEffect = nil
            self.respond(outcome)
        }
    }

    private func shortenPage(_ claim: Claim) {
        self.send(body: ShortPage.request(self.body)) { outcome in
            guard outcome.isSuccess, let page = outcome.json.flatMap(ShortPage.response) else {
                return self.skipAndRelay(outcome, claim: claim, reason: "the result is too short to split")
            }
            self.recordHit(claim, outcome: "ended the page after one evaluated item")
            self.respond(rewritten: page)
        }
    }

    // MARK: Batches

    private func leaveUnprocessed(_ selected: Claim) {
        var claim = selected
        claim.positions = BatchSplit.positions(among: selected.positions, selected.rule.filter)
        guard let batch = self.decoded, BatchSplit.fitsSchemas(batch, tables: self.tables) else {
            return self.skipAndForward(claim, reason: "the request does not fit its tables")
        }
        let split = BatchSplit(self.body, withholding: claim.positions)
        guard split.dropsProjection else { return self.sendPartialBatch(split, claim: claim) }
        // Only a node can validate a projection, and reading the whole batch changes nothing.
        self.callNode(self.nodeRequest()) { [claim] outcome in
            guard self.revalidate(claim) else { return }
            if outcome.isSuccess { self.sendPartialBatch(split, claim: claim) } else { self.skipAndRelay(outcome, claim: claim, reason: "") }
        }
    }

    private func sendPartialBatch(_ split: BatchSplit, claim: Claim) {
        guard let request = split.request else { return self.throttle(claim) }
        self.send(body: request) { outcome in
            guard outcome.isSuccess, let partial = outcome.json else {
                return self.skipAndRelay(outcome, claim: claim, reason: "the response is not JSON")
            }
            let total = self.summary.parts.count
            self.recordHit(claim, outcome: "left \(claim.positions.count) of \(total) items unprocessed")
            self.respond(rewritten: split.response(from: partial))
        }
    }
}

extension FaultedRequest.Claim {
    fileprivate var failure: EffectRule.Failure {
        guard let failure = self.rule.failure else { preconditionFailure("the effect has none") }
        return failure
    }
}

extension EffectRule.Failure {
    /// Describes what the client got.
    fileprivate var text: String {
        switch self {
        case .error(let error): "returned " + (error.status >= 500 ? "\(error.status)" : error.name)
        case .reset: "reset the connection"
        case .timeout: "sent no response"
        }
    }
}
