public import AWSProtocols
public import JSON
public import Primitives

/// The CloudWatch of one region: metrics, and alarms on them.
public struct CloudWatch: Sendable {
    public let region: String
    var store = MetricStore()
    var board: AlarmBoard
    /// The second at which silent metrics were last forgotten.
    private var sweptAt = 0

    public init(region: String) {
        self.region = region
        self.board = AlarmBoard(region: region)
    }

    // MARK: Metrics

    /// What their samples take of memory, roughly.
    public var metricBytes: Int { self.store.bytes }

    public mutating func record(
        _ tally: Tally,
        of metric: Metric,
        unit: String = "None",
        at time: WallTime
    ) {
        self.store.record(tally, of: metric, unit: unit, at: time.epochSecond)
    }

    // MARK: Alarms

    /// Makes an alarm, or defines it anew; it is first evaluated when its next period has ended.
    public mutating func put(_ alarm: AlarmDefinition, at time: WallTime) throws(ServiceFailure) {
        try self.board.put(alarm, tags: [:], at: time)
    }

    public mutating func deleteAlarms(_ names: [String], at time: WallTime) {
        self.board.delete(names, at: time)
    }

    /// Sorted by name.
    public var alarms: [Alarm] { self.board.all }

    public func alarm(named name: String) -> Alarm? { self.board[name] }

    public func alarm(arn: String) -> Alarm? { self.board.alarm(arn: arn) }

    public func arn(ofAlarm name: String) -> String { self.board.arn(of: name) }

    /// Evaluates the alarms that are due, and tells all changes of state since the last time.
    ///
    /// A period counts as over `lag` seconds after its end, when its last samples have come in.
    public mutating func advance(to time: WallTime, lag: Int = 0) -> [AlarmChange] {
        if time.epochSecond >= self.sweptAt + 3_600 {
            self.sweptAt = time.epochSecond
            self.store.forget(silentSince: time.epochSecond - MonitoringLimits.retention)
        }
        self.board.evaluate(self.store, until: time.epochSecond - lag, at: time)
        return self.takeChanges()
    }

    /// The changes of state that nobody has been told of, without evaluating anything.
    public mutating func takeChanges() -> [AlarmChange] { self.board.takeChanges() }

    /// Enters into an alarm's history what became of one of its actions.
    public mutating func noteAction(
        _ action: String,
        of alarm: String,
        failure: String?,
        at time: WallTime
    ) {
        self.board.noteAction(action, of: alarm, failure: failure, at: time)
    }

    // MARK: What outlasts a process

    /// Rises whenever ``definitions`` change.
    public var revision: Int { self.board.revision }

    /// All alarms with their tags, each as the input that would make it.
    public var definitions: JSONValue {
        .array(
            self.alarms.map { alarm in
                var json = alarm.definition.json
                json["Tags"] = .tags(alarm.tags)
                return json
            }
        )
    }

    /// Makes the alarms of ``definitions`` again; their states begin anew, as the metrics do.
    ///
    /// - Returns: why some could not be made.
    public mutating func restore(_ definitions: JSONValue, at time: WallTime) -> [String] {
        var failures: [String] = []
        for json in definitions.array ?? [] {
            do throws(ServiceFailure) {
                let input = Input(json)
                let alarm = try AlarmDefinition(input, isComposite: input.has("AlarmRule"))
                try self.board.put(alarm, tags: try input.tags(), at: time)
            } catch {
                failures.append(error.message)
            }
        }
        return failures
    }
}
