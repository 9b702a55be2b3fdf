import Dashboard
import ExperimentMetrics
import History
import Primitives
import Simulation

/// Client and replication traffic, counted over the second before each sample.
struct ReplayTrafficCounters {
    private static let second: Nanoseconds = .seconds(1)

    /// A one-second sliding window over sorted times.
    private struct SlidingWindow {
        private(set) var times: [HistoryTime] = []
        private var head = 0
        private var tail = 0

        mutating func add(_ time: HistoryTime) { self.times.append(time) }

        /// Returns the times in the second before a sample; samples must come in order.
        mutating func slide(to sampleTime: HistoryTime) -> Range<Int> {
            while self.tail < self.times.count, self.times[self.tail] <= sampleTime {
                self.tail += 1
            }
            while self.head < self.tail, self.times[self.head] + second <= sampleTime {
                self.head += 1
            }
            return self.head..<self.tail
        }
    }

    private struct ClientCounters {
        var reads = SlidingWindow()
        var writes = SlidingWindow()
        var errors = SlidingWindow()
        /// The reads and writes that got a client error, such as a failed condition.
        var rejected = SlidingWindow()
        /// For requests slower than a second, the times at which they passed it and at which they
        /// ended.
        var late: [HistoryTime] = []
        var ended: [HistoryTime] = []
    }

    private struct ReplicationCounters {
        var arrivals = SlidingWindow()
        var lags: [Nanoseconds] = []
    }

    private struct PendingRequest {
        var region: Int
        var isRead: Bool
        var sentAt: HistoryTime
    }

    private var clients: [ClientCounters]
    /// By sender × regions + receiver.
    private var routes: [ReplicationCounters]
    private let regions: Int

    init(_ history: History) {
        let count = history.names.regions.count
        self.regions = count
        self.clients = history.names.regions.map { _ in ClientCounters() }
        self.routes = (0..<count * count).map { _ in ReplicationCounters() }
        var open: [UInt64: PendingRequest] = [:]
        // When each version was first applied in its own region, and which regions have it.
        var firstApplied: [HistoryTimestamp: HistoryTime] = [:]
        var known = [Set<HistoryTimestamp>](repeating: [], count: count)
        var classifier = ResponseClassifier()
        for event in history.events {
            let outcome = classifier.classify(event, names: history.names) ?? .failed
            switch event {
            case .invoke(let invocation):
                // A transaction counts as one request, and a TTL delete as none.
                guard invocation.client < RunRecording.firstTTLClientID,
                    invocation.transaction ?? invocation.id == invocation.id
                else { continue }
                open[invocation.id] = PendingRequest(
                    region: Int(invocation.region),
                    isRead: !invocation.operation.isWrite,
                    sentAt: invocation.time
                )
            case .pageRequest(let page):
                let region = Int(page.region)
                open[page.id] = PendingRequest(region: region, isRead: true, sentAt: page.time)
            case .ok(let done):
                self.recordCompletion(
                    of: open.removeValue(forKey: done.id),
                    at: done.time,
                    outcome: outcome
                )
            case .page(let done):
                self.recordCompletion(
                    of: open.removeValue(forKey: done.id),
                    at: done.time,
                    outcome: outcome
                )
            case .fail(let rejection):
                self.recordCompletion(
                    of: open.removeValue(forKey: rejection.id),
                    at: rejection.time,
                    outcome: outcome
                )
            case .info(let info):
                self.recordCompletion(
                    of: open.removeValue(forKey: info.id),
                    at: info.time,
                    outcome: outcome
                )
            case .apply(let record):
                guard let time = record.time else { continue }
                let (from, to) = (Int(record.timestamp.region), Int(record.region))
                if from == to {
                    if firstApplied[record.timestamp] == nil {
                        firstApplied[record.timestamp] = time
                    }
                } else if known[to].insert(record.timestamp).inserted {
                    self.routes[from * count + to].arrivals.add(time)
                    self.routes[from * count + to].lags.append(
                        time - min(time, firstApplied[record.timestamp] ?? time)
                    )
                }
            case .row, .responseDropped, .abandoned, .table, .disassociate, .replicaDeletion,
                .regions, .delivery, .final, .settled, .fault, .heal, .note:
                break
            }
        }
        self.recordUnansweredRequests(open)
    }

    /// Counts the requests that never ended as late, and sorts the times of all late requests.
    private mutating func recordUnansweredRequests(_ open: [UInt64: PendingRequest]) {
        // The order of a dictionary does not matter: they are sorted.
        for query in open.values {
            self.clients[query.region].late.append(query.sentAt + Self.second)
        }
        for region in self.clients.indices { self.clients[region].late.sort() }
    }

    private mutating func recordCompletion(
        of query: PendingRequest?,
        at time: HistoryTime,
        outcome: ClientAttempt.Outcome
    ) {
        guard let query else { return }
        let region = query.region
        if outcome.isServed, outcome != .served { self.clients[region].rejected.add(time) }
        if !outcome.isServed {
            self.clients[region].errors.add(time)
        } else if query.isRead {
            self.clients[region].reads.add(time)
        } else {
            self.clients[region].writes.add(time)
        }
        guard time - query.sentAt > Self.second else { return }
        self.clients[region].late.append(query.sentAt + Self.second)
        self.clients[region].ended.append(time)
    }

    // MARK: Samples

    /// Returns a region's client metrics; samples must come in order.
    mutating func regionMetrics(_ region: Int, at sampleTime: HistoryTime) -> TimelineSample.Region
    {
        var metrics = TimelineSample.Region()
        let reads = UInt64(self.clients[region].reads.slide(to: sampleTime).count)
        let writes = UInt64(self.clients[region].writes.slide(to: sampleTime).count)
        let rejected = UInt64(self.clients[region].rejected.slide(to: sampleTime).count)
        metrics.reads = reads
        metrics.writes = writes
        metrics.rejected = rejected
        metrics.succeeded = reads + writes - rejected
        metrics.errors = UInt64(self.clients[region].errors.slide(to: sampleTime).count)
        let late = Self.countTimestamps(in: self.clients[region].late, until: sampleTime)
        let ended = Self.countTimestamps(in: self.clients[region].ended, until: sampleTime)
        metrics.waiting = UInt64(max(0, late - ended))
        return metrics
    }

    /// Changes that arrived, and the longest that one took.
    mutating func replicationMetrics(from: Int, to: Int, at sampleTime: HistoryTime) -> (
        UInt64, Nanoseconds?
    ) {
        let index = from * self.regions + to
        let range = self.routes[index].arrivals.slide(to: sampleTime)
        return (UInt64(range.count), self.routes[index].lags[range].max())
    }

    /// Counts the sorted times up to a sample.
    private static func countTimestamps(in times: [HistoryTime], until sampleTime: HistoryTime)
        -> Int
    {
        var (low, high) = (0, times.count)
        while low < high {
            let middle = (low + high) / 2
            if times[middle] <= sampleTime { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
