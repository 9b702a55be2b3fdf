import ClusterProcesses
import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import Faults
import History
import JSON
import LoadEngine
import OperatingSystem
import Primitives
import Topology

/// Notices outages, measures what they did to the clients, and keeps their results.
///
/// Between outages it reads no traffic. During one, it fills a window, and measures that on another
/// thread. An outage without clients leaves no result.
@MainLoop final class OutageMonitor {
    private static let resultsMax = 20
    /// The pause between two reads of the window; shorter after the heal, when a command waits.
    private static let tickMilliseconds: (active: UInt64, healed: UInt64) = (500, 200)
    /// The age at which a request has been served or is late.
    private static let settleTime = ClientAttempt.timeout + .milliseconds(50)
    /// The pause after a measurement as a multiple of its CPU time, which bounds their cost.
    ///
    /// The pause is at most the outage's age, so that the figures stay recent.
    private static let pauseFactor: UInt64 = 150
    /// The measurements after a heal that follow each other with the shorter pause.
    private static let promptMeasurements = 16
    private static let promptPauseFactor: UInt64 = 4

    let replicas: TableReplicaLog
    /// The traffic of `atoll load`, while it runs.
    var load: GeneratedTraffic?
    var generated = GeneratedAttempts()
    private let faults: FaultController
    private var processes: ClusterProcessManager { self.faults.processes }
    private var cluster: ClusterContext { self.faults.cluster }
    private var finished: [OutageResult] = []
    private var open: OpenOutage?
    /// The window of the open outage, until that is frozen.
    private var reader: TrafficWindowReader?
    /// The causes that are active, or were so during the open outage.
    private var causes: [OutageCause] = []
    /// The time of each node's last known crash.
    private var crashes: [Int: UInt64] = [:]
    /// When the cluster became ready; nil before that, and if it measures no outages.
    private var readyAt: UInt64?
    /// The last heal of the previous outage.
    private var calmSince: UInt64 = 0
    /// Held during a tick.
    private let lock = AsyncMutex()

    init(_ faults: FaultController) {
        self.faults = faults
        self.replicas = TableReplicaLog(faults.telemetry)
        faults.observers.append { [unowned self] occurrence, active in
            guard occurrence.endedAt == nil,
                !self.causes.contains(where: { $0.occurrence === occurrence })
            else { return }
            self.add(OutageCause(occurrence, of: active))
        }
    }

    var results: [OutageResult] {
        self.open?.updateCauses()
        let open = [self.open].compactMap { $0?.hasClients == true ? $0?.result : nil }
        return Array((self.finished + open).suffix(Self.resultsMax))
    }

    /// Finds out whether the open outage has clients, so that ``results`` is up to date.
    func checkForClients() async {
        if let outage = self.open, !outage.hasClients { await self.tick(outage) }
    }

    /// Whether an active fault acts on a whole region.
    func isFailed(_ region: String) -> Bool {
        self.causes.contains { $0.until == nil && $0.fault.wholeRegions.contains(region) }
    }

    /// Loads the results of earlier runs, and requests the traces; call it before any node starts.
    func resumeAfterRestart() {
        self.removeTraces()
        // Without the folder, the results say that the nodes did not record their writes.
        if self.cluster.options.measuresOutages {
            try? Files.createDirectory(ReplicaTraceReader.folder(of: self.cluster))
        }
        guard let bytes = try? Files.read(self.cluster.directory.outagesFile) else { return }
        guard let stored: [OutageResult] = try? JSONValue(parsing: bytes).decoded() else {
            let path = self.cluster.directory.outagesFile
            return self.cluster.logLine("warning: cannot read the earlier outages in \(path)")
        }
        self.finished = stored.map { result in
            var result = result
            if result.state != .final { result.markIncomplete(because: "the cluster stopped") }
            result.state = .final
            return result
        }
    }

    /// Begins to watch for crashes; call it when the cluster is ready.
    func start() {
        if self.cluster.options.measuresOutages { self.readyAt = self.cluster.loop.now }
        for node in self.processes.members where node.condition == .ready {
            self.crashes[node.index] = node.crashedAt
        }
        self.cluster.loop.startAlignedTimer(everyNanoseconds: .seconds(1)) {
            guard !self.cluster.isStopping else { return }
            self.replicas.update()
            self.updateCauses()
            let measured = self.reader == nil ? nil : self.open?.start
            // A crash is noticed up to a second late.
            self.generated.trim(keepingLookbackOf: measured ?? self.cluster.loop.now - .seconds(1))
        }
    }

    func removeTraces() { try? Files.remove(ReplicaTraceReader.folder(of: self.cluster)) }

    /// Returns a reader of the traffic from some time on; nil if the cluster measures none.
    func makeReader(since start: UInt64) -> TrafficWindowReader? {
        self.readyAt.map { .init(since: start, readyAt: $0, self.replicas, in: self.processes) }
    }

    func add(_ move: LoadClient.Move) { self.open?.add(move) }

    // MARK: Causes

    private func add(_ cause: OutageCause) {
        self.forgetOldCauses()
        self.causes.append(cause)
        if let outage = self.open, !outage.isFrozen, outage.causes.count == OpenOutage.causesMax {
            self.freeze(outage, because: "it had more than \(OpenOutage.causesMax) faults")
        }
        if self.open?.isFrozen == true { self.finishOutage() }
        if let outage = self.open { outage.add(cause) } else { self.openOutage(cause) }
        self.save()
    }

    /// Notices crashes and recoveries.
    private func updateCauses() {
        for node in self.processes.members {
            guard let time = node.crashedAt,
                self.crashes.updateValue(time, forKey: node.index) != time
            else { continue }
            self.add(OutageCause(crashOf: node, at: time, in: self.cluster.topology))
        }
        for cause in self.causes { cause.update(now: self.cluster.loop.now) }
        self.forgetOldCauses()
        self.open?.updateCauses()
    }

    private func forgetOldCauses() {
        let start = self.open?.start ?? self.cluster.loop.now
        self.causes.removeAll { $0.until ?? .max < start }
    }

    // MARK: Measuring

    private func tick(_ outage: OpenOutage) async {
        await self.lock.lock()
        defer { self.lock.unlock() }
        guard self.open === outage else { return }
        self.updateCauses()
        let wasHealed = outage.healedAt != nil
        await self.reader?.readRequests()
        guard self.open === outage else { return }
        guard let reader = self.reader else { return wasHealed ? self.finishOutage() : () }
        outage.hasClients =
            outage.hasClients || self.load != nil
            || reader.window.hasClients(at: outage.start, calmSince: self.calmSince)
        guard outage.hasClients else {
            if let reason = reader.interruption { self.freeze(outage, because: reason) }
            if wasHealed, outage.healedAt != nil { self.finishOutage() }
            return
        }
        let cluster = reader.readVersions()
        let settled = self.settledTime(of: reader.window)
        let until = min(outage.end ?? settled, settled)
        let interruption = self.interruption(of: outage, reader)
        let latestChange = outage.healedAt ?? outage.causes.last?.from ?? 0
        let isDue =
            self.cluster.loop.now >= outage.nextMeasurementAt && until > latestChange
            && until == outage.end ?? until
        guard isDue || interruption != nil else { return }
        let isFinal = await self.measure(outage, in: reader.window, of: cluster, until: until)
        guard self.open === outage else { return }
        if let interruption { self.freeze(outage, because: interruption) }
        if isFinal { self.finishOutage() } else { self.save() }
    }

    /// Returns the time until which every request has been served or is late.
    private func settledTime(of window: TrafficWindow) -> UInt64 {
        let late = window.end - min(window.end, Self.settleTime)
        // The gateway does not see a generated request that waits for its connection.
        guard self.load == nil else { return late }
        return window.waiting.map(\.start).filter { $0 > late }.min().map { $0 - 1 } ?? window.end
    }

    /// Returns why the outage cannot be measured any further, if it cannot.
    private func interruption(of outage: OpenOutage, _ reader: TrafficWindowReader) -> String? {
        if reader.window.start > outage.start {
            return "requests arrived faster than they could be read"
        }
        if self.generated.isFull { return TrafficWindowReader.fullReason }
        let isStuck = outage.isOverdue && self.replicas.backlogAge == nil
        return reader.interruption ?? (isStuck ? "some writes never reached every region" : nil)
    }

    /// Measures the requests up to `until`, and returns whether the result is final.
    private func measure(
        _ outage: OpenOutage,
        in window: TrafficWindow,
        of cluster: ClusterSetting,
        until: UInt64
    ) async -> Bool {
        let setting = self.makeSetting(of: outage, in: cluster, windowStart: window.start)
        let (measurement, cost) = await BackgroundThreadRunner.run(on: self.cluster.loop) {
            let start = readClock(CLOCK_THREAD_CPUTIME_ID)
            let measurement = OutageMeasurement(window, until: until, setting: setting)
            return (measurement, readClock(CLOCK_THREAD_CPUTIME_ID) - start)
        }
        let now = self.cluster.loop.now
        outage.updateCauses()
        if setting.causes == outage.causes.map(\.outage) {
            outage.measurementCount += 1
            let isEnding = outage.measurementCount < Self.promptMeasurements || outage.end != nil
            let pause =
                outage.healedAt != nil && isEnding
                ? cost * Self.promptPauseFactor : min(cost * Self.pauseFactor, now - outage.start)
            outage.nextMeasurementAt = now + pause
        }
        return outage.record(
            measurement,
            until: until,
            setting: setting,
            hasLoad: self.load != nil,
            now: now
        )
    }

    private func makeSetting(of outage: OpenOutage, in cluster: ClusterSetting, windowStart: UInt64)
        -> OutageSetting
    {
        var setting = OutageSetting(cluster, causes: outage.causes.map(\.outage))
        setting.generated = self.generated.attempts
        setting.usesGlobalEndpoint = self.load?.usesGlobalEndpoint ?? false
        (setting.calmSince, setting.backlogAge) = (self.calmSince, outage.backlogAge)
        let earlier = self.causes.first { cause in !outage.causes.contains { $0 === cause } }
        if let earlier {
            setting.cluster.traceGap =
                "\(earlier.title) was still active, and is no longer measured"
        } else if windowStart > outage.start {
            setting.cluster.traceGap = "the writes before the fault are no longer known"
        }
        return setting
    }

    // MARK: Results

    private func openOutage(_ cause: OutageCause) {
        let earliest = cause.from - min(cause.from, TrafficWindow.retention)
        let start = min(cause.from, max(earliest, self.calmSince))
        guard let reader = self.makeReader(since: start) else { return }
        let outage = OpenOutage(
            number: (self.finished.last?.number ?? 0) + 1,
            causes: [cause],
            backlogAge: self.replicas.backlogAge ?? 0,
            now: self.cluster.loop.now
        )
        outage.hasClients = self.load != nil || outage.backlogAge > 0
        if self.load?.sharesKeys == true {
            outage.addNote("Lost writes include conflicts on the hot key, which need no fault.")
        }
        (self.open, self.reader) = (outage, reader)
        MainLoop.startTask {
            let (active, healed) = Self.tickMilliseconds
            while self.open === outage, !self.cluster.isStopping {
                await self.tick(outage)
                await self.cluster.loop.sleep(
                    milliseconds: outage.healedAt == nil ? active : healed
                )
            }
        }
    }

    private func freeze(_ outage: OpenOutage, because reason: String) {
        outage.freeze(because: reason)
        self.reader = nil
    }

    private func finishOutage() {
        guard let outage = self.open.take() else { return }
        self.reader = nil
        outage.updateCauses()
        self.calmSince = outage.healedAt ?? self.calmSince
        guard outage.hasClients else { return }
        let result = outage.finish()
        self.finished = (self.finished + [result]).suffix(Self.resultsMax)
        // A fault that ends by itself has no command that would print its result.
        for line in OutageView(result, self.cluster.style).lines { self.cluster.logLine(line) }
        self.save()
    }

    /// Stores the results, so that an outage which a restart interrupts is not forgotten.
    private func save() {
        let results = self.results
        guard !results.isEmpty else { return }
        // The results are also in memory, and the next change tries again.
        try? Files.write(
            JSONValue(encoding: results).serialized(),
            to: self.cluster.directory.outagesFile
        )
    }
}
