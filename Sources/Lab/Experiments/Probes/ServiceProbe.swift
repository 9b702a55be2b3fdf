import CommandKit
import EventLoop
import ExperimentMetrics
import OperatingSystem
import Overload
import Primitives
import ServiceRouting
import Topology

/// Calls the user's service as a customer would, and records each outcome.
///
/// The calls are an open loop: each starts on schedule, on a connection or in a process of its own,
/// however long the earlier ones take.
@MainLoop final class ServiceProbe {
    struct Failure: Equatable {
        var text: String
        var isTimeout = false
        /// Whether waiting for the service to start cannot help.
        var isPermanent = false
        /// The setting that probably causes the failure.
        var advice: String?
    }

    /// The statuses with which a service that has started rejects the form of a request.
    private static let adviceByStatus = [
        405: "the path does not accept this method; set the probe's method",
        406: "add an Accept header to the probe",
        411: "give the probe a body",
        413: "shorten the probe's body",
        414: "shorten the probe's URL",
        415: "give the probe a body, and the Content-Type header that the service expects",
    ]

    private let plan: ProbeSettings
    private let environment: [String]
    private let directory: String
    private let loop: EventLoop
    var schedule: ArrivalSchedule
    private var timer: LoopTimer?
    private var nextStart: Nanoseconds = 0
    private var number = 0
    /// The scheduled calls by start; nil while a call is in flight.
    private var slots: [ServiceProbeResult?] = []
    private var inFlight = 0
    /// The number of scheduled calls that failed, by cause.
    private(set) var failures: [String: Int] = [:]

    init(_ plan: ProbeSettings, environment: [String], directory: String, on loop: EventLoop) {
        (self.plan, self.environment, self.directory) = (plan, environment, directory)
        (self.loop, self.schedule) = (loop, ArrivalSchedule(rate: plan.callsPerSecond))
    }

    /// The calls that started before the oldest one in flight.
    var calls: [ServiceProbeResult] { self.slots.prefix { $0 != nil }.compactMap { $0 } }

    /// Makes one call that is not recorded, and returns its failure.
    func probeWithoutRecording() async -> Failure? {
        await withCheckedContinuation { continuation in
            self.callService { continuation.resume(returning: $0) }
        }
    }

    /// Starts the schedule, which surges may multiply by up to `peakFactor`.
    func start(peakFactor: Double) {
        let interval = .seconds(1) / Nanoseconds(self.plan.callsPerSecond)
        let tick = Nanoseconds(Double(interval) / peakFactor) / 2
        self.nextStart = self.loop.now
        self.timer = self.loop.startTimer(afterNanoseconds: 0, everyNanoseconds: tick) {
            // Calls that a stall of this process has missed are not sent in one burst.
            let now = self.loop.now
            self.nextStart = max(self.nextStart, now - min(now, 5 * interval))
            while self.nextStart <= self.loop.now {
                self.nextStart = self.schedule.arrival(after: self.nextStart)
                self.startRecordedCall()
            }
        }
    }

    /// Starts no more calls, and waits for those in flight.
    func stop() async {
        self.timer.take()?.cancel()
        while self.inFlight > 0 { await self.loop.sleep(milliseconds: 10) }
    }

    private func startRecordedCall() {
        let (slot, start) = (self.slots.count, self.loop.now)
        self.slots.append(nil)
        self.inFlight += 1
        self.callService { failure in
            self.inFlight -= 1
            let outcome: ServiceProbeResult.Outcome =
                failure.map { $0.isTimeout ? .timedOut : .failed } ?? .succeeded
            self.slots[slot] = ServiceProbeResult(HistoryInterval(start, self.loop.now), outcome)
            if let failure { self.failures[failure.text, default: 0] += 1 }
        }
    }

    // MARK: One call

    private var timeout: Failure {
        let limit = UnitValueParser.format(nanoseconds: self.plan.timeout)
        return Failure(text: "no response within \(limit)", isTimeout: true)
    }

    private func callService(_ done: @escaping (Failure?) -> Void) {
        self.number += 1
        switch self.plan.target {
        case .url(let url): self.sendHTTPRequest(to: url, completion: done)
        case .command(let line):
            self.runCommand(
                ProbeSettings.expandPlaceholder(in: line, callNumber: self.number),
                completion: done
            )
        }
    }

    private func sendHTTPRequest(to url: ProbeURL, completion done: @escaping (Failure?) -> Void) {
        guard let port = url.port else {
            return done(Failure(text: "a bare path needs a router", isPermanent: true))
        }
        let number = self.number
        self.loop.callService(
            self.plan.makeRequest(to: url, number: number),
            port: port,
            at: url.address,
            timeout: self.plan.timeout
        ) { result in
            switch result {
            case .success(let response):
                let advice =
                    self.plan.accepts(status: response.status)
                    ? nil : Self.adviceByStatus[response.status]
                done(
                    self.plan.failure(of: response, number: number).map {
                        Failure(text: $0, isPermanent: advice != nil, advice: advice)
                    }
                )
            case .failure(.timedOut): done(self.timeout)
            case .failure(let failure): done(Failure(text: failure.description))
            }
        }
    }

    private func runCommand(_ line: String, completion done: @escaping (Failure?) -> Void) {
        let null = open("/dev/null", O_WRONLY | O_CLOEXEC)
        defer { close(null) }
        var command = ChildProcess.Command("/bin/sh", ["-c", line], output: null)
        (command.environment, command.directory) = (self.environment, self.directory)
        command.terminateWithParent(signal: "KILL")
        var timer: LoopTimer?
        var hasTimedOut = false
        do throws(LoopError) {
            let process = try self.loop.spawn(command) { status, signal in
                timer?.cancel()
                if hasTimedOut { return done(self.timeout) }
                guard status != 0 || signal != 0 else { return done(nil) }
                // A shell exits with these if it cannot find or execute a command.
                let isMissing = status == 126 || status == 127
                let text = signal == 0 ? "exit status \(status)" : "killed by signal \(signal)"
                let cause = isMissing ? " (command not found or not executable)" : ""
                done(Failure(text: text + cause, isPermanent: isMissing))
            }
            timer = self.loop.startTimer(afterNanoseconds: self.plan.timeout) {
                hasTimedOut = true
                process.killWithDescendants()
            }
        } catch {
            done(Failure(text: error.description))
        }
    }
}
