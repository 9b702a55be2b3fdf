extension FailureCause {
    /// The anomaly under which a trial of `--all-orders` would report the same flaw, if any.
    var anomaly: Anomaly? {
        switch self.kind {
        case .anomaly: self.subject?.first.flatMap(Anomaly.init)
        case .concurrentUpdates: .lostUpdate
        case .conditionRace, .twoWinners: .twoWinners
        case .expiredItem: .expiryAgainstUpdate
        case .hiddenErrors: .hiddenError
        case .repeatedCall: .repeatedCall
        case .repeatedWrite, .streamFunction: .repeatedEffect
        case .replicationLag: .readYourWrites
        default: nil
        }
    }
}

extension FailureCause.Kind {
    /// One sentence on what to change, for a cause that has no more specific one.
    var remedy: String? {
        switch self {
        case .expectation, .audit, .crash, .inconclusive, .unmetFault, .anomaly: nil
        case .checksPassed:
            "Make the health check fail when calls do, by giving it the same requests."
        case .clockSkew: "Write each item in one region, because timestamps decide between regions."
        case .concurrentUpdates: Anomaly.lostUpdate.fix()
        case .conditionRace: Anomaly.twoWinners.fix()
        case .crossRegionCall:
            "Let each region serve calls by itself, or stop waiting for the other one."
        case .crossRegionDependency: "Give each copy the DynamoDB endpoint of its own region."
        case .discardedRecords: "Fix the function, or give its trigger more retries."
        case .failedMessages: "Fix the function; its service's log has the errors."
        case .strandedMessages:
            "Store the work in a global table before you confirm it, so another region can do it."
        case .expiredItem: "Remove or extend the TTL attribute when you confirm an item."
        case .failedCondition:
            "Let the region that gets the customers take over the lock or the lease sooner."
        case .failingBeforeFault: "Make the application pass with --scenario no-fault first."
        case .hangingRequests: "Give the SDK a short timeout and few retries."
        case .hiddenErrors: Anomaly.hiddenError.fix()
        case .indexLag, .pausedIndex: Anomaly.staleRead.fix(given: [.laggingIndex])
        case .lateScaling: "Raise the replica's minimum capacity."
        case .missingJourneys:
            "Check that each write has a key of its own, and reaches a global table before you "
                + "respond."
        case .missingTable: "Give the table a replica in every region that serves customers."
        case .noFailover:
            "Move to another region when requests fail, by a health check or in the client."
        case .noHealthyRegion: "Let a health check depend only on its own region."
        case .noRequest:
            "Check the service's caches and its other state that DynamoDB does not hold."
        case .repeatedCall: Anomaly.repeatedCall.fix()
        case .repeatedWrite:
            "Make the write idempotent, with a condition or a client request token."
        case .replicatedWriteConflict:
            "Retry the write after a random pause, or write each item in one region."
        case .replicationBacklog: "Allow for this lag in the limit, or use an MRSC table."
        case .replicationLag: Anomaly.staleRead.fix()
        case .requestErrors, .severalRegionsFailed:
            "Retry with backoff, because moving to another region does not help."
        case .retryStorm: "Give the customers a retry budget, or shed calls that would wait long."
        case .runbookFailed: "Fix the runbook, and let it depend only on the regions that survive."
        case .separateTables:
            "Create one global table, and give its name to the service in every region."
        case .slowDetection: "Shorten the interval of the health checks, or lower their threshold."
        case .slowOperator: "Let the operator act sooner, or add a health check."
        case .slowRedirection: "Shorten the TTL of the DNS record."
        case .staleFailback: "Return the traffic only after replication has caught up."
        case .staleRead: "Set ConsistentRead on the read."
        case .standbyFailed: "Make the standby ready to serve before its health check passes."
        case .stoppedCopy: "Run a copy in another region that takes over the work."
        case .streamFunction:
            "Run the function in one region, or let each region handle only its own writes."
        case .stuckConnections: "Reconnect after an error, or shorten the router's keep-alive."
        case .throttling: "Spread the requests over more keys, or raise the table's capacity."
        case .transactionConflict:
            "Retry a cancelled transaction, or take the contended item out of it."
        case .twoWinners: Anomaly.twoWinners.fix(given: [.unguardedClaim, .singleWriter])
        case .undersized: "Provision each region for all customers."
        case .undetermined: "Read the service's log for the time of the failed calls."
        case .unreplicatedWrites: "Use an MRSC table for the writes that must survive their region."
        }
    }
}
