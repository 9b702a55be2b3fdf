import ControlAPI
import Dashboard
import Telemetry
import Testing
import Timeline

private let second: UInt64 = 1_000_000_000

/// A trigger in both partitions of the table "orders", each read by another node.
private struct Partition {
    var age: UInt64?
    var taken = 0
    var abandoned = 0
    var failures = 0
    var error: String?
    /// Its leader answers.
    var isThere = true

    func reader(_ place: Int) -> NodeAPI.TriggerReaderProgress {
        .init {
            ($0.id, $0.partition, $0.isCurrent) = ("t1", UInt64(place), true)
            ($0.taken, $0.abandoned) = (UInt64(self.taken), UInt64(self.abandoned))
            ($0.failures, $0.lastError, $0.oldestAgeNs) = (self.failures, self.error, self.age)
        }
    }
}

@Suite("How triggers stand in a film") struct TriggerWatchTests {
    private var watch: TriggerTimelineMonitor
    private var summary = ClusterReplicationSummary(regions: ["us", "us"])

    init() {
        let nodes = ["us-a", "us-b"].map { ClusterTimeline.Node($0, region: 0, zone: "a") }
        self.watch = TriggerTimelineMonitor(
            ClusterTimeline(
                .cluster,
                title: "",
                beganAtMilliseconds: 0,
                regions: [.init("us")],
                nodes: nodes
            )
        )
    }

    private mutating func look(
        _ partitions: Partition...,
        at time: UInt64
    ) throws -> (trigger: TimelineSample.TriggerState, events: [String]) {
        let known = NodeAPI.Trigger {
            ($0.id, $0.table, $0.function) = ("t1", "orders", "mailer")
            ($0.enabled, $0.partitions) = (true, 2)
        }
        let responses = partitions.enumerated().map {
            place,
            partition -> NodeAPI.ReplicationProgress? in
            var triggers = NodeAPI.TriggerProgress()
            (triggers.triggers, triggers.readers) = ([known], [partition.reader(place + 1)])
            guard partition.isThere else { return nil }
            return NodeAPI.ReplicationProgress { ($0.catalogVersion, $0.triggers) = (1, triggers) }
        }
        self.summary.recordPoll(responses, polledAt: time * second, receivedAt: time * second)
        let (metrics, events) = self.watch.sampleTriggers(self.summary, now: time * second)
        return (try #require(metrics.first), events.map { "\($0.kind): \($0.text)" })
    }

    @Test("trigger progress has the oldest pending age and the total over all partitions")
    mutating func metrics() throws {
        let first = try self.look(Partition(taken: 1), Partition(taken: 5), at: 1).trigger
        #expect(first.name == "orders → mailer" && first.oldest == 0 && first.processed == nil)
        let next = try self.look(Partition(age: second, taken: 3), Partition(taken: 9), at: 2)
        #expect(
            next.trigger.oldest == 1_000_000 && next.trigger.processed == 6 && next.events == []
        )
    }

    @Test("a partition without a report makes trigger progress unknown, not zero")
    mutating func unknown() throws {
        _ = try self.look(Partition(), Partition(), at: 1)
        let half = try self.look(Partition(), Partition(isThere: false), at: 2).trigger
        #expect(half.oldest == nil && half.processed == nil)
        let none = try self.look(Partition(isThere: false), Partition(isThere: false), at: 3)
        #expect(none.trigger.oldest == nil)
        // A new leader may know of less than the last one did.
        let back = try self.look(Partition(), Partition(), at: 4).trigger
        #expect(back.oldest == 0 && back.processed == nil)
    }

    @Test("a failing function emits one event when it stalls and one when it recovers")
    mutating func events() throws {
        let stuck = Partition(age: second, failures: 2, error: "KeyError: 'price'\nmore")
        let began = try self.look(stuck, Partition(), at: 10)
        #expect(began.trigger.error == "KeyError: 'price' more")
        #expect(
            began.events == ["trigger: orders → mailer is blocked in us: KeyError: 'price' more"]
        )
        #expect(try self.look(stuck, Partition(), at: 11).events == [])
        // Another node leads, and has not failed yet.
        #expect(try self.look(Partition(isThere: false), Partition(), at: 12).events == [])
        #expect(try self.look(Partition(age: 4 * second), Partition(), at: 13).events == [])
        let over = try self.look(Partition(age: second, abandoned: 1), Partition(), at: 14)
        #expect(
            over.events == ["heal: orders → mailer resumed in us after 4.0 s; 1 change discarded"]
        )
        #expect(over.trigger.error == nil)
    }

    @Test("a single failed invocation emits no event") mutating func once() throws {
        let failed = Partition(age: 1, failures: 1, error: "timeout")
        let told = try self.look(failed, Partition(), at: 1)
        #expect(told.trigger.error == nil && told.events == [])
    }
}
