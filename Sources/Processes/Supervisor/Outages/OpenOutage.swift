import CommandKit
import ControlAPI
import ExperimentMetrics
import Faults
import History
import LoadEngine
import Primitives
import RunReports

/// An outage whose result can still change.
@MainLoop final class OpenOutage {
    static let causesMax = 100
    static let movesMax = 200
    /// How long after the heal the result waits for the clients to recover and return.
    private static let clientWaitMax: Nanoseconds = .seconds(120)
    /// The requests after the heal that show whether the clients have recovered.
    private static let afterHealMin: Nanoseconds = .seconds(1)

    private static let partialFaultNote =
        "No fault took a whole region. The RPO is what the loss of one would have cost."
    private static let detectionDefinition =
        "time from the latest fault until clients saw the first failure that made them move, or "
        + "until their success rate over one second fell below 99 %"

    private(set) var causes: [OutageCause]
    private(set) var result = OutageResult()
    /// The start of the last request that counts; nil until the cluster has recovered.
    private(set) var end: UInt64?
    /// Whether the figures have stopped following the outage.
    private(set) var isFrozen = false
    /// Whether any client ran during the outage; without one, its result is not shown.
    var hasClients = false
    /// The age of the oldest change that nodes had yet to replicate at the start.
    let backlogAge: Nanoseconds
    /// Whether some writes were still unreplicated long after the heal.
    private(set) var isOverdue = false
    var nextMeasurementAt: UInt64 = 0
    /// The measurements since a cause began or ended.
    var measurementCount = 0
    private var lastHeal: UInt64?
    /// The notes that stay, unlike those of a measurement.
    private var lastingNotes: [String] = []
    /// The first failure that led to a move.
    private var firstNoticedAt: UInt64?

    init(number: Int, causes: [OutageCause], backlogAge: Nanoseconds, now: UInt64) {
        self.backlogAge = backlogAge
        self.causes = causes.sorted { $0.from < $1.from }
        self.result.number = number
        (self.result.requests, self.result.generatedRequests) = (0, 0)
        self.result.startedAt = Double(LocalTimeFormat.now - (now - self.start)) / 1e9
        self.setUnknownFigures(because: "the first requests have not finished")
        self.updateCauses()
    }

    var start: UInt64 { self.causes[0].from }

    /// The end of the last cause; nil while one is active.
    var healedAt: UInt64? {
        let ends = self.causes.compactMap(\.until)
        return ends.count == self.causes.count ? ends.max() : nil
    }

    func add(_ cause: OutageCause) {
        self.causes.append(cause)
        self.updateCauses()
    }

    func add(_ move: LoadClient.Move) {
        guard move.at >= self.start, self.result.moves.count < Self.movesMax else { return }
        self.firstNoticedAt = self.firstNoticedAt ?? move.noticedAt
        self.result.moves.append(
            .init {
                $0.clients = move.clients
                $0.from = move.from
                $0.to = move.to
                $0.noticedAt = move.noticedAt.map(self.seconds)
                $0.at = self.seconds(move.at)
            }
        )
        if self.result.moves.count == Self.movesMax {
            self.addNote("Only the first \(Self.movesMax) moves are listed.")
        }
    }

    /// Follows the starts and ends of the causes, each of which makes a measurement due.
    func updateCauses() {
        guard
            self.healedAt != self.lastHeal || self.result.causes.count != self.causes.count
                || self.result.causes.count(where: { $0.until == nil })
                    != self.causes.count(where: { $0.until == nil })
        else { return }
        self.lastHeal = self.healedAt
        (self.end, self.isOverdue) = (nil, false)
        self.nextMeasurementAt = 0
        self.measurementCount = 0
        self.result.state = self.healedAt == nil ? .active : .recovering
        self.result.causes = self.causes.map { cause in
            .init {
                $0.fault = cause.occurrence?.name
                $0.title = cause.title
                $0.regions = cause.fault.regions
                $0.from = self.seconds(cause.from)
                $0.until = cause.until.map(self.seconds)
            }
        }
    }

    /// Stores a measurement of the requests up to `until`, and returns whether it is final.
    ///
    /// The period first grows until the regions have converged and the clients are back. It then
    /// stays fixed until all of its writes are replicated, because each can still be lost.
    func record(
        _ measurement: OutageMeasurement,
        until: UInt64,
        setting: OutageSetting,
        hasLoad: Bool,
        now: UInt64
    ) -> Bool {
        self.result.measuredUntil = self.seconds(until)
        self.result.figures = zip(OutageMeasurement.subjects, measurement.readings).map {
            Self.figure($0, $0.metric == .detection ? self.detection(measured: $1) : $1)
        }
        self.result.requests = measurement.requestCount
        self.result.generatedRequests = measurement.generatedCount
        self.result.notes = self.lastingNotes + measurement.notes
        if measurement[.rpo].value ?? 0 > 0,
            setting.causes.allSatisfy({ $0.fault.wholeRegions.isEmpty })
        {
            self.result.notes.append(Self.partialFaultNote)
        }
        let cluster = setting.cluster
        let tables = Dictionary(cluster.tables.map { ($0.hash, $0.name) }) { first, _ in first }
        self.result.elections = measurement.replacements.map { replacement in
            .init {
                $0.region = cluster.regions[Int(replacement.stopped.region)]
                $0.table = tables[replacement.partition.table] ?? ""
                $0.partition = replacement.partition.number
                $0.from = cluster.nodes[Int(replacement.stopped.index)]
                $0.to = replacement.successor.map { cluster.nodes[Int($0.index)] }
                $0.unavailable = replacement.unavailable.map(Self.seconds(of:))
            }
        }
        // A cause may have begun or ended while the measurement ran.
        guard setting.causes == self.causes.map(\.outage), let healedAt = self.healedAt else {
            return false
        }
        let hasCaughtUp = self.end == until ? measurement.isReplicated : measurement.hasConverged
        self.isOverdue = !hasCaughtUp && now > (self.end ?? healedAt) + Self.clientWaitMax
        if self.end == until { return measurement.isReplicated }
        let haveClientsRecovered =
            !measurement.hasDowntime && (self.haveClientsReturned || !hasLoad)
        if until >= healedAt + Self.afterHealMin, measurement.hasConverged,
            haveClientsRecovered || now >= healedAt + Self.clientWaitMax
        {
            // After their return, clients can overwrite their own last writes to another region.
            self.end = now
        }
        return false
    }

    /// Clients can notice a failure and move without losing a request, because they repeat it.
    private func detection(measured reading: MetricReading) -> MetricReading {
        guard let time = self.firstNoticedAt else { return reading }
        let noticed = time - (self.causes.map(\.from).filter { $0 <= time }.max() ?? time)
        return .known(min(noticed, reading.value ?? noticed))
    }

    private var haveClientsReturned: Bool {
        Dictionary(grouping: self.result.moves, by: \.clients).values.allSatisfy { moves in
            moves.last?.to == moves.first?.from || moves.last?.to == moves.last?.clients
        }
    }

    func addNote(_ note: String) {
        self.lastingNotes.append(note)
        self.result.notes.append(note)
    }

    /// Stops the measurements; `reason` completes "The figures are incomplete, because".
    func freeze(because reason: String) {
        self.isFrozen = true
        self.result.markIncomplete(because: reason)
    }

    func finish() -> OutageResult {
        self.result.state = .final
        return self.result
    }

    private func setUnknownFigures(because reason: String) {
        self.result.figures = OutageMeasurement.subjects.map { Self.figure($0, .unknown(reason)) }
    }

    private func seconds(_ time: UInt64) -> Double {
        Self.seconds(of: time - min(time, self.start))
    }

    private static func seconds(of duration: UInt64) -> Double {
        MetricUnit.seconds.number(duration)
    }

    private static func figure(_ subject: MetricSelector, _ reading: MetricReading)
        -> OutageResult.Figure
    {
        let bounds = MetricBounds(reading, unit: subject.unit)
        let unit: OutageResult.Unit = subject.unit == .count ? .count : .seconds
        return .init {
            $0.name = subject.metric.rawValue
            $0.scope = subject.metric.units.count == 1 ? nil : unit == .count ? "writes" : "by time"
            $0.text = bounds?.text ?? "unknown"
            $0.value = bounds?.value
            $0.bounds = bounds.map { bounds in
                .init {
                    $0.unit = unit
                    $0.min = bounds.low
                    $0.max = bounds.high
                    $0.never = bounds.isNever
                }
            }
            $0.unit = unit
            $0.why = reading.caveat
            $0.definition =
                subject.metric == .detection ? Self.detectionDefinition : subject.metric.definition
        }
    }
}

extension OutageResult {
    /// Makes each figure a lower bound, because the rest of the outage was not measured.
    mutating func markIncomplete(because reason: String) {
        self.notes.append("The figures are incomplete, because \(reason).")
        for index in self.figures.indices {
            var figure = self.figures[index]
            // The first failure and, with one cause, the recovery point cannot change any more.
            let metric = ExperimentMetric(rawValue: figure.name)
            if figure.bounds?.max != nil,
                metric == .detection || metric == .rpo && self.causes.count == 1
            {
                continue
            }
            figure.why = reason
            if let low = figure.bounds?.min {
                let unit: MetricUnit = figure.unit == .count ? .count : .seconds
                figure.text = MetricBounds(unit: unit, low: low, high: nil).text
                figure.value = low
                figure.bounds?.max = nil
            }
            self.figures[index] = figure
        }
    }
}
