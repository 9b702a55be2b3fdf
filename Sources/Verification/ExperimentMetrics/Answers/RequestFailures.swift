import History

/// Decides whether a call's own DynamoDB requests failed, which makes any response downtime.
struct RequestFailures {
    private let index: CallRequests
    private let names: HistoryStringTable
    /// The times at which a call that ended in an error was in flight, by region.
    private let errors: [String?: IntervalSet]
    /// The steps whose right answers come from a failed condition too.
    private var rejectingSteps: Set<Int> = []

    private static let sampleMax = 20

    init(_ run: RunMeasurements, calls: [JourneyAnswers.JudgedCall]) {
        self.index = CallRequests(run)
        self.names = run.names
        let errors = calls.filter { $0.reply.result == .error }
        self.errors = Dictionary(grouping: errors) { $0.call.region }
            .mapValues { IntervalSet($0.map { $0.call.span }) }
        for right in calls.filter({ $0.answer == .right }).grouped(by: { $0.place.step }) {
            let sample = right.prefix(Self.sampleMax).map { self.index.requests(of: $0.call) }
            if 2 * sample.count(where: self.hasFailedCondition) > sample.count {
                self.rejectingSteps.insert(right[0].place.step)
            }
        }
    }

    private func hasFailedCondition(_ requests: [CallRequests.Match]) -> Bool {
        requests.contains { Obstacle(errorOf: $0.request, names: self.names) == .failedCondition }
    }

    /// Returns nil if the records cannot tell.
    ///
    /// A failed request may be that of another call. An unusual failed condition may be a fence
    /// that the response reports, or a rejection that the service overlooked.
    func hasFailed(_ judged: JourneyAnswers.JudgedCall) -> Bool? {
        let call = judged.call
        if self.index.copyCalls(of: call).contains(where: { $0.roundTrip == nil }) { return true }
        let own = self.index.requests(of: call)
        guard !own.isEmpty else { return self.index.mayLackRequests(call) }
        let isFailure = own.map {
            Obstacle(errorOf: $0.request, names: self.names)?.isFailure == true
        }
        var isDoubtful =
            self.hasFailedCondition(own) && !self.rejectingSteps.contains(judged.place.step)
        let final = own.indices.filter { position in
            guard isFailure[position] else { return false }
            let request = own[position].request
            let retry = own.indices.dropFirst(position + 1).first {
                !isFailure[$0] && own[$0].request.work == request.work
                    && own[$0].request.target == request.target
            }
            if let retry, !own[retry].isCertain { isDoubtful = true }
            return retry == nil
        }
        guard !final.isEmpty else { return isDoubtful ? nil : false }
        // A service that hides errors in its responses does so in the concurrent calls too.
        let isOwn =
            final.contains { own[$0].isCertain } || !isFailure.contains(false)
            || self.errors[call.region]?.overlaps(call.span) != true
        return isOwn ? true : nil
    }
}
