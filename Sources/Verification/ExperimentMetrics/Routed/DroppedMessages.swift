import History

/// Finds the functions that finished a message although its write had failed.
extension RunMeasurements {
    /// Returns the failed writes that no invocation's failure accounts for, and nothing repeated.
    ///
    /// Only times connect a request to an invocation, and a function may keep its failed work
    /// elsewhere. Such a write is therefore possible harm, and never certain.
    func droppedByConsumers() -> [DroppedWrites] {
        let sources = Dictionary(grouping: self.observation.messages) {
            "\(Self.triggerService)/\($0.function)@\($0.region)"
        }
        guard !sources.isEmpty else { return [] }
        let failures = self.recordedAttempts.filter { !$0.isRead && Self.isFailure($0) }
        guard !failures.isEmpty else { return [] }
        let finder = AbandonedWriteFinder(self)
        return failures.grouped { $0.caller }.flatMap { own -> [DroppedWrites] in
            guard let caller = own[0].caller, let served = sources[self.names.displayName(caller)]
            else { return [] }
            let succeeded = IntervalSet(served.flatMap(\.successfulInvocations))
            let failed = IntervalSet(served.flatMap(\.failedInvocations))
            let unreported = own.filter {
                let start = HistoryInterval($0.start, $0.start + 1)
                return succeeded.overlaps(start) && !failed.overlaps(start)
            }
            return unreported.grouped { $0.work.tables }.map { requests in
                self.groupUnwrittenItems(of: requests, from: served[0], finder)
            }
        }
    }

    private func groupUnwrittenItems(
        of requests: [ClientAttempt],
        from source: MessageSourceOutcome,
        _ finder: AbandonedWriteFinder
    ) -> DroppedWrites {
        // The SDK's retries of one item count once, and each item of a batch stands for a message.
        var starts: [InternedKey: HistoryTime] = [:]
        for request in requests {
            for (index, key) in finder.itemsNotWrittenSince(request).enumerated() {
                starts[key] = starts[key] ?? request.start + HistoryTime(index)
            }
        }
        return DroppedWrites(
            route: source.name,
            table: self.tableNames(of: requests[0]),
            tables: requests[0].work.tables,
            possible: starts.values.sorted(),
            certain: [],
            isFromMessages: true
        )
    }
}
