import CommandKit
import ExperimentMetrics
import History
import OperatingSystem

/// Tails a history file to find the first request and the current request counts.
///
/// These counts are only for progress; the report's metrics come from the whole history.
struct LiveTrafficMonitor {
    struct RegionCounts: Equatable {
        var name: String
        /// The responses since the counts were last taken.
        var succeeded = 0
        var failed = 0
        /// Requests that wait for more than a second.
        var waiting = 0
    }

    private let path: String
    private var reader = HistoryReader.skippingLines()
    /// The number of bytes that have been read or skipped.
    private(set) var position = 0
    private var classifier = ResponseClassifier()
    /// By id: where and when a request began.
    private var open: [UInt64: (region: RegionRank, time: HistoryTime)] = [:]
    private var counts: [RegionCounts] = []
    /// The time of each region's latest failure.
    private var failures: [RegionRank: HistoryTime] = [:]
    /// Requests in all, by rank.
    private(set) var totals: [Int] = []
    /// The time of the first request since tailing began, except those of services.
    private(set) var firstRequest: HistoryTime?
    /// The time before which requests, such as those of a setup, are ignored.
    private var since: HistoryTime

    private static let chunkBytes = 1 << 20

    init(_ path: String, since: HistoryTime) {
        self.path = path
        self.since = since
        self.seekToEnd()
    }

    /// Reads the header, which names the regions, and skips past the last complete line.
    private mutating func seekToEnd() {
        guard let file = fopen(self.path, "rb") else { return }
        defer { fclose(file) }
        var line = [CChar](repeating: 0, count: Self.headerBytesMax)
        guard fgets(&line, Int32(line.count), file) != nil else { return }
        let header = line.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }
        try? self.reader.parseChunk(header) { _, _ in }
        let rest = Files.readTail(self.path, limit: HistoryReader.lineBytesMax)
        let partial = rest.lastIndex(of: UInt8(ascii: "\n")).map { rest.count - $0 - 1 } ?? 0
        self.position = max(header.count, Files.size(self.path) - partial)
    }

    private static let headerBytesMax = 65_536

    /// Reads appended events; invalid lines are left for the final measurement to report.
    mutating func poll() {
        let file = OperatingSystem.open(self.path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return }
        defer { close(file) }
        while true {
            let chunk = [UInt8](unsafeUninitializedCapacity: Self.chunkBytes) { buffer, count in
                count = max(0, pread(file, buffer.baseAddress, buffer.count, self.position))
            }
            guard !chunk.isEmpty else { return }
            self.position += chunk.count
            var events: [HistoryEvent] = []
            try? self.reader.parseChunk(chunk) { event, _ in events.append(event) }
            for event in events { self.recordEvent(event) }
        }
    }

    private mutating func recordEvent(_ event: HistoryEvent) {
        let isServed = self.classifier.classify(event, names: self.reader.names)?.isServed == true
        switch event {
        case .invoke(let invocation):
            self.recordRequestStart(
                id: invocation.id,
                region: invocation.region,
                at: invocation.time,
                isFromService: invocation.caller != nil
            )
        case .pageRequest(let request):
            self.recordRequestStart(
                id: request.id,
                region: request.region,
                at: request.time,
                isFromService: request.caller != nil
            )
        case .ok(let completion): self.recordRequestEnd(completion.id)
        case .page(let page): self.recordRequestEnd(page.id)
        case .abandoned(let departure):
            self.recordRequestEnd(departure.id, failedAt: departure.time)
        case .fail(let rejection):
            self.recordRequestEnd(rejection.id, failedAt: isServed ? nil : rejection.time)
        case .info(let unknown):
            self.recordRequestEnd(unknown.id, failedAt: isServed ? nil : unknown.time)
        default: break
        }
    }

    private mutating func recordRequestStart(
        id: UInt64,
        region: RegionRank,
        at time: HistoryTime,
        isFromService: Bool
    ) {
        guard time >= self.since else { return }
        self.addCountersOfNewRegions()
        if !isFromService { self.firstRequest = self.firstRequest ?? time }
        self.open[id] = (region, time)
        self.totals[Int(region)] += 1
    }

    private mutating func recordRequestEnd(_ id: UInt64, failedAt time: HistoryTime? = nil) {
        guard let (region, _) = self.open.removeValue(forKey: id) else { return }
        if let time {
            self.counts[Int(region)].failed += 1
            self.failures[region] = time
        } else {
            self.counts[Int(region)].succeeded += 1
        }
    }

    private mutating func addCountersOfNewRegions() {
        for region in self.reader.names.regions.dropFirst(self.counts.count) {
            self.counts.append(RegionCounts(name: region))
            self.totals.append(0)
        }
    }

    /// Returns and resets the counts of the regions that have received requests.
    mutating func readAndResetCounts(at now: HistoryTime) -> [RegionCounts] {
        var snapshot = self.counts
        for (region, time) in self.open.values where time + 1_000_000_000 < now {
            snapshot[Int(region)].waiting += 1
        }
        for index in self.counts.indices {
            self.counts[index].succeeded = 0
            self.counts[index].failed = 0
        }
        return zip(snapshot, self.totals).filter { $1 > 0 }.map(\.0)
    }

    /// The region that has received the most requests; nil before the first.
    var busiest: String? { zip(self.counts, self.totals).max { $0.1 < $1.1 }?.0.name }

    /// Requests that wait for more than a second.
    func stalledRequestCount(at now: HistoryTime) -> Int {
        self.open.values.count { $0.time + 1_000_000_000 < now }
    }

    /// Returns the regions with a failure in the last second, or a request older than a second.
    func failingRegions(at now: HistoryTime) -> [String] {
        let before = now - min(now, 1_000_000_000)
        return self.counts.indices.filter { index in
            let region = RegionRank(index)
            return self.failures[region] ?? 0 > before
                || self.open.values.contains { $0.region == region && $0.time < before }
        }.map { self.counts[$0].name }
    }
}
