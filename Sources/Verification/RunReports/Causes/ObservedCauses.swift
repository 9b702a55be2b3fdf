import ExperimentMetrics

/// Explains why calls failed, by what they met and the successful calls did not.
struct ObservedCauses {
    let evidence: FailureEvidence
    /// Describes the calls, as in `failed calls`.
    var noun: String

    /// Whether the factor says more than that a region was down.
    var isSpecific: Bool {
        switch self.evidence.factor?.kind {
        case .unreachable, .requestErrors, .slowRequests, .noRequest, nil: false
        case .missingTable, .crossRegionCall, .crossRegionRequest, .replicatedWriteConflict,
            .transactionConflict, .throttling, .pausedIndex, .expiredItem, .replicationLag,
            .staleRead, .indexLag, .failedCondition:
            true
        }
    }

    func explain() -> FailureCause {
        if let winners = self.evidence.winners { return self.explain(winners) }
        let (total, route) = (self.evidence.failed, self.evidence.route)
        let calls =
            CauseText.count(total, of: self.noun) + (route.map { " to \($0)" } ?? "")
            + (self.evidence.region.map { " in \($0)" } ?? "")
        guard let factor = self.evidence.factor else {
            let status = self.evidence.status.map { ", most with HTTP \($0)" } ?? ""
            return FailureCause(
                kind: .undetermined,
                subject: [route ?? ""],
                sentence: "the records do not single out a cause for the \(calls)\(status)"
            )
        }
        let (met, others) = (self.evidence.failedWithFactor, self.evidence.succeededWithFactor)
        let share = met < total ? "\(met) of " : total > 1 ? "all " : ""
        let successes = CauseText.count(self.evidence.succeeded, of: "successful one")
        let control =
            self.evidence.succeeded == 0
            ? "" : others == 0 ? ", unlike the \(successes)" : ", as did \(others) of \(successes)"
        let (kind, finding) = Self.describe(factor)
        return FailureCause(
            kind: kind,
            subject: [factor.table ?? route ?? ""],
            sentence: "\(share)\(calls) \(finding)\(control)",
            remedy: self.evidence.wouldMovingHelp && !self.isSpecific && factor.kind != .noRequest
                ? "Move the customers sooner, with more frequent health checks and a shorter TTL."
                : nil
        )
    }

    /// Returns the kind of cause, and the predicate of its sentence.
    private static func describe(_ factor: ObservedFactor) -> (FailureCause.Kind, String) {
        let table = "the table \(factor.table ?? "")"
        let index = "the index \(factor.index ?? "") of \(factor.table ?? "")"
        let target = factor.target ?? "another region"
        let error = factor.error.map { " (\($0))" } ?? ""
        return switch factor.kind {
        case .missingTable: (.missingTable, "did not find \(table) in \(target)")
        case .crossRegionCall: (.crossRegionCall, "waited for \(target), in another region")
        case .crossRegionRequest: (.crossRegionDependency, "waited for \(table) in \(target)")
        case .replicatedWriteConflict:
            (
                .replicatedWriteConflict,
                "met another region's write to the same item of \(table)\(error)"
            )
        case .transactionConflict:
            (.transactionConflict, "met a conflicting transaction on \(table)\(error)")
        case .throttling: (.throttling, "met throttling on \(table)\(error)")
        case .pausedIndex: (.pausedIndex, "read \(index) while it was paused")
        case .expiredItem: (.expiredItem, "used an item that TTL had deleted from \(table)")
        case .replicationLag:
            (.replicationLag, "used \(table) before another region's write had arrived")
        case .staleRead:
            (.staleRead, "got an old version in an eventually consistent read of \(table)")
        case .indexLag: (.indexLag, "read \(index) before the journey's write had reached it")
        case .failedCondition: (.failedCondition, "met a failed condition on \(table)")
        case .unreachable: (.stoppedCopy, "reached no running copy")
        case .requestErrors:
            (
                .requestErrors,
                "met failed requests to \(factor.table == nil ? "DynamoDB" : table)\(error)"
            )
        case .slowRequests: (.requestErrors, "waited for slow requests to \(table)")
        case .noRequest: (.noRequest, "involved no DynamoDB request")
        }
    }

    private func explain(_ winners: FailureEvidence.Winners) -> FailureCause {
        let route = self.evidence.route ?? "a step"
        let isAcross = 2 * winners.acrossRegions > winners.count
        let reason =
            !winners.hasCondition
            ? "their writes had no condition"
            : isAcross && !winners.isStrongTable
                ? "each region checked the condition before the other's write had arrived"
                : "the conditions of both writes held"
        var cause = FailureCause(
            kind: .twoWinners,
            subject: [route],
            sentence:
                "\(route) succeeded for two rivals \(CauseText.count(winners.count, of: "time")), "
                + "\(isAcross ? "in different regions" : "in one region"), although one copy "
                + "refuses the second; \(reason)"
        )
        var circumstances: Set<Anomaly.Circumstance> = winners.hasCondition ? [] : [.unguardedClaim]
        if !isAcross || winners.isStrongTable { circumstances.insert(.singleWriter) }
        cause.remedy = Anomaly.twoWinners.fix(given: circumstances)
        return cause
    }
}
