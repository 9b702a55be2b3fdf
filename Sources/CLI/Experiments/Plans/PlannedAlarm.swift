import AWSProtocols
import CloudWatchService
import ExperimentMetrics
import History
import Primitives

/// An alarm on `ReplicationLatency` that an experiment's file defines.
///
/// It is evaluated on the run's history, as every figure is: so it means the same in virtual time
/// as on real processes.
struct PlannedAlarm: Sendable {
    /// Where it stands, which is where the writes come from.
    var region: String
    var definition: AlarmDefinition

    /// Where a run begins on CloudWatch's clock: at a whole minute.
    private static let epoch = WallTime(seconds: 1_800_000_000)
    private static let second = Nanoseconds.seconds(1)

    private struct Sample {
        var at: HistoryTime
        var metric: Metric
        var milliseconds: Double
    }

    /// How long it was in ALARM while something was broken.
    ///
    /// With `hasOneTable`, any name of a table stands for the one that the run has.
    func reading(_ measures: Measures, hasOneTable: Bool) -> Reading {
        var samples = self.samples(measures, hasOneTable: hasOneTable)[...]
        guard !samples.isEmpty else {
            return .unknown(
                "the alarm's metric had no data: the table replicated no write between "
                    + "those regions"
            )
        }
        let (start, trouble) = (measures.span.from, measures.trouble)
        func wall(_ time: HistoryTime) -> WallTime {
            WallTime(nanoseconds: Self.epoch.nanoseconds + time - start)
        }
        var watch = CloudWatch(region: self.region)
        do throws(ServiceFailure) {
            try watch.put(self.definition, at: Self.epoch)
        } catch {
            return .unknown(error.message)
        }
        let window = self.definition.period * self.definition.evaluationPeriods
        var raised: Nanoseconds = 0
        for now in stride(from: start, to: trouble.until, by: Int(Self.second)) {
            while let sample = samples.first, sample.at < now {
                samples.removeFirst()
                let tally = Tally(sample.milliseconds)
                watch.record(tally, of: sample.metric, unit: "Milliseconds", at: wall(sample.at))
            }
            _ = watch.advance(to: wall(now))
            guard watch.alarm(named: self.definition.name)?.state == .alarm else { continue }
            let (from, until) = (max(now, trouble.from), min(now + Self.second, trouble.until))
            guard from < until else { continue }
            if self.definition.treatment == .breaching, now - start < UInt64(window) * Self.second {
                return .unknown(
                    "the alarm treated the time before the run as missing data; wait "
                        + "\(window)s before the first fault"
                )
            }
            raised += until - from
        }
        return measures.healedAt == nil
            ? .atLeast(raised, "a fault is still active") : .known(raised)
    }

    /// The oldest first.
    private func samples(_ measures: Measures, hasOneTable: Bool) -> [Sample] {
        Set(self.definition.metrics).sorted().flatMap { metric in
            let table = hasOneTable ? nil : metric["TableName"]
            return
                measures
                .latencies(from: self.region, to: metric["ReceivingRegion"] ?? "", table: table)
                .filter { $0.at >= measures.span.from }
                .map { Sample(at: $0.at, metric: metric, milliseconds: Double($0.took) / 1e6) }
        }
        .sorted { $0.at < $1.at }
    }
}

extension ExperimentPlan {
    /// With what its alarms did.
    func withAlarms(_ measures: Measures) -> Measures {
        let hasOneTable = if case .load = self.traffic { true } else { false }
        var result = measures
        for alarm in self.alarms {
            result.alarms[alarm.definition.name] = alarm.reading(measures, hasOneTable: hasOneTable)
        }
        return result
    }
}
