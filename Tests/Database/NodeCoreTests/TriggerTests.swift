import DataModel
import DynamoAPI
import GlobalReplication
import NodeCore
import PartitionStore
import Primitives
import Testing

/// Batches of a trigger, without a cluster: what is called with what, and when.
@Suite("Triggers") struct TriggerTests {
    private static let second: UInt64 = 1_000_000_000
    private static let done = TriggerInvocationResult.done(failures: [], state: nil)

    private func change(_ sequence: UInt64, second: UInt64 = 100) -> StreamChangeRecord {
        StreamChangeRecord(
            .modify,
            region: "us-east-1",
            sequence: sequence,
            timestamp: HybridTimestamp(time: sequence, region: RegionID(0)),
            at: WallTime(nanoseconds: second * Self.second),
            .keysOnly,
            key: Item(["pk": "a"]),
            former: nil,
            current: nil,
            isExpiry: false
        )
    }

    private func at(_ seconds: UInt64) -> Instant { Instant(nanoseconds: seconds * Self.second) }
    private func wall(_ seconds: UInt64) -> WallTime {
        WallTime(nanoseconds: seconds * Self.second)
    }

    /// A reader at the beginning of a stream.
    private var reader: TriggerStreamReader {
        let made = self.wall(1)
        let trigger = Trigger(1, stream: made, .trimHorizon, TriggerSettings(), createdAt: made)
        return TriggerStreamReader(trigger, PartitionID(2), at: StreamPosition(number: 0))
    }

    /// A lane with so many changes, of which the first batch is with the function.
    private func calling(_ settings: TriggerSettings, changes: UInt64) -> TriggerDeliveryQueue {
        var lane = TriggerDeliveryQueue()
        for sequence in 1...changes { lane.append(self.change(sequence), now: self.at(1)) }
        lane.makeBatch(settings, nil, now: self.at(1), wall: self.wall(100))
        #expect(lane.nextDueBatch(now: self.at(1)) != nil)
        lane.markInvoked(1, now: self.at(1))
        return lane
    }

    private func due(_ lane: TriggerDeliveryQueue, _ seconds: UInt64 = 60) -> [UInt64]? {
        lane.nextDueBatch(now: self.at(seconds))?.changes.map(\.sequence)
    }

    @Test("only one batch is in flight, and the next starts where it ended") func order() {
        var settings = TriggerSettings()
        settings.batchSize = 2
        var lane = self.calling(settings, changes: 3)
        lane.makeBatch(settings, nil, now: self.at(2), wall: self.wall(100))
        #expect(self.due(lane) == nil)
        #expect(lane.handleResponse(Self.done, settings, now: self.at(2)) == nil)
        lane.makeBatch(settings, nil, now: self.at(2), wall: self.wall(100))
        #expect(self.due(lane) == [3])
    }

    @Test("a batch that is not full waits for its window") func window() {
        var settings = TriggerSettings()
        settings.batchWindow = 5
        var lane = TriggerDeliveryQueue()
        lane.append(self.change(1), now: self.at(1))
        lane.makeBatch(settings, nil, now: self.at(5), wall: self.wall(100))
        #expect(self.due(lane) == nil)
        lane.makeBatch(settings, nil, now: self.at(6), wall: self.wall(100))
        #expect(self.due(lane) == [1])
    }

    @Test("a failure is repeated later, then given up") func retries() {
        var settings = TriggerSettings()
        settings.retriesMax = 1
        var lane = self.calling(settings, changes: 2)
        #expect(lane.handleResponse(.failed("no"), settings, now: self.at(2)) == nil)
        #expect(lane.nextDueBatch(now: self.at(2)) == nil)
        #expect(self.due(lane) == [1, 2])
        lane.markInvoked(2, now: self.at(3))
        let lost = lane.handleResponse(.failed("no"), settings, now: self.at(3))
        #expect(lost?.changes.count == 2)
        #expect(lost?.calls == 2)
        #expect(lane.isEmpty)
    }

    @Test("a batch that is cut in two loses no retry by it") func bisection() {
        var settings = TriggerSettings()
        settings.bisects = true
        settings.retriesMax = 0
        var lane = self.calling(settings, changes: 3)
        #expect(lane.handleResponse(.failed("no"), settings, now: self.at(2)) == nil)
        #expect(self.due(lane) == [1])
        lane.markInvoked(2, now: self.at(3))
        #expect(lane.handleResponse(.failed("no"), settings, now: self.at(3))?.changes.count == 1)
        #expect(self.due(lane) == [2, 3])
    }

    @Test(
        "a partial failure is retried from the lowest reported sequence number",
        arguments: [
            ([3], [3, 4]), ([4, 2], [2, 3, 4]), ([nil], [1, 2, 3, 4]), ([99], [1, 2, 3, 4]),
        ] as [([UInt64?], [UInt64])]
    )
    func partialFailures(named: [UInt64?], left: [UInt64]) {
        var settings = TriggerSettings()
        settings.reportsFailures = true
        var lane = self.calling(settings, changes: 4)
        let response = TriggerInvocationResult.done(failures: named, state: nil)
        #expect(lane.handleResponse(response, settings, now: self.at(2)) == nil)
        #expect(self.due(lane) == left)
    }

    @Test("a partly failed call counts as an attempt", arguments: [0, 3])
    func partialFailureUsesAttempt(retries: Int) {
        var settings = TriggerSettings()
        settings.reportsFailures = true
        settings.retriesMax = retries
        var lane = self.calling(settings, changes: 2)
        let response = TriggerInvocationResult.done(failures: [2], state: nil)
        var discarded = lane.handleResponse(response, settings, now: self.at(2))
        for call in 0..<UInt64(retries) where discarded == nil {
            lane.markInvoked(call + 2, now: self.at(2))
            discarded = lane.handleResponse(response, settings, now: self.at(2))
        }
        #expect(discarded?.calls == retries + 1)
        #expect(discarded?.changes.map(\.sequence) == [2])
    }

    @Test("a trimmed shard's batch is discarded only after a call without progress")
    func progressKeepsBatch() {
        var settings = TriggerSettings()
        settings.reportsFailures = true
        var lane = self.calling(settings, changes: 2)
        let response = TriggerInvocationResult.done(failures: [2], state: nil)
        _ = lane.handleResponse(response, settings, now: self.at(2))
        guard lane.removeFailedBatch() == nil else {
            Issue.record("a batch that made progress was discarded")
            return
        }
        lane.markInvoked(2, now: self.at(60))
        _ = lane.handleResponse(response, settings, now: self.at(60))
        let discarded = lane.removeFailedBatch()
        #expect(discarded?.changes.map(\.sequence) == [2])
    }

    @Test("reported item failures are ignored unless failure reporting is enabled")
    func unexpectedFailures() {
        let settings = TriggerSettings()
        var lane = self.calling(settings, changes: 4)
        #expect(
            lane.handleResponse(.done(failures: [2], state: nil), settings, now: self.at(2)) == nil
        )
        #expect(lane.isEmpty)
    }

    @Test("changes that are too old are left out") func age() {
        var settings = TriggerSettings()
        settings.ageMax = 60
        var lane = TriggerDeliveryQueue()
        lane.append(self.change(1, second: 100), now: self.at(1))
        lane.append(self.change(2, second: 150), now: self.at(1))
        lane.makeBatch(settings, nil, now: self.at(1), wall: self.wall(170))
        let old = lane.removeExpiredChanges(settings, wall: self.wall(170))
        #expect(old?.changes.map(\.sequence) == [1])
        #expect(self.due(lane) == [2])
    }

    @Test("a tumbling window has its own batches, and an end") func tumbling() {
        var settings = TriggerSettings()
        settings.tumblingWindow = 10
        var lane = TriggerDeliveryQueue()
        lane.append(self.change(1, second: 101), now: self.at(1))
        lane.append(self.change(2, second: 112), now: self.at(1))
        lane.makeBatch(settings, nil, now: self.at(1), wall: self.wall(113))
        #expect(self.due(lane) == [1])
        let open = TumblingWindow(start: 100, end: 110, state: Array("{}".utf8))
        lane.markInvoked(1, now: self.at(1))
        #expect(lane.handleResponse(Self.done, settings, now: self.at(1)) == nil)
        lane.makeBatch(settings, open, now: self.at(1), wall: self.wall(113))
        let last = lane.nextDueBatch(now: self.at(1))
        #expect(last?.changes.isEmpty == true)
        #expect(last?.window?.isOver == true)
    }

    @Test("a response to an earlier invocation is ignored") func formerCall() {
        var reader = self.reader
        reader.enqueue(self.change(7), now: self.at(1))
        reader.makeBatches(now: self.at(1), wall: self.wall(100))
        reader.markInvoked(lane: 0, call: 5, now: self.at(1))
        #expect(reader.handleResponse(Self.done, of: 4, now: self.at(2)).failureReports == [])
        #expect(reader.first?.sequence == 7)
        #expect(reader.handleResponse(Self.done, of: 5, now: self.at(2)).failureReports == [])
        #expect(reader.first == nil)
        #expect(reader.counters.processed == 1)
    }

    @Test("a checkpoint does not advance past unprocessed records") func place() {
        let trigger = Trigger(
            1,
            stream: self.wall(1),
            .trimHorizon,
            .init(),
            createdAt: self.wall(1)
        )
        var reader = TriggerStreamReader(
            trigger,
            PartitionID(2),
            at: StreamPosition(number: 0),
            state: []
        )
        reader.enqueue(self.change(7), now: self.at(1))
        #expect(reader.makeCheckpointIfDue(now: self.at(2), catalog: 1)?.position.number == 7)
        #expect(reader.first?.sequence == 7)
    }
}
