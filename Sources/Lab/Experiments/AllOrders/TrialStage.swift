import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import Journeys
import LabKit
import Primitives
import RunReports
import ServiceRouting
import Services

/// The running application with everything that its plays have in common.
@MainLoop final class TrialStage {
    let run: ExperimentRun
    let cluster: TrialCluster
    let background: BackgroundWork
    let journey: JourneySettings
    /// The steps of the journey, and then those of the others.
    let steps: [JourneySettings.StepOutline]
    let regions: [String]
    /// For each step, the time without writes after which its background work has ended.
    var quietTimes: [Nanoseconds]
    /// The steps that are repeated in every region after convergence.
    var finalSteps: [Int] = []
    /// Whether calls wait for their steps' `after`.
    var usesPauses = false
    /// Whether a copy has used another region, so that no region can work alone.
    var spansRegions = false
    /// The regions whose copy served no second call while a first one waited.
    var serialRegions: Set<Int> = []
    /// The steps that got no response while the copies were cut, each with its region.
    var stalledInCut: Set<[Int]> = []
    /// The customers of each play, for a later recheck.
    var customersByPlay: [Int: [JourneyCustomer]] = [:]
    private(set) var truncatedBodyCount = 0
    /// The services whose `restart` allows them to exit.
    private let restartingServices: [String]
    private var playCounts: [Script: Int] = [:]

    /// The bytes at the start of a response that are compared.
    static let bodyBytesMax = 64 << 10
    private static let triesMax = 3
    /// Nine digits do not occur in a response by chance, and fit every integer type.
    private static let numbers = 200_000_000..<900_000_000
    /// The value of `{shared}`, and the numbers of two customers.
    private static let numbersPerPlay = 3

    init(_ run: ExperimentRun, journey: JourneySettings, restartingServices: [String]) {
        self.run = run
        self.cluster = TrialCluster(run.cluster)
        self.background = BackgroundWork(self.cluster, run: run)
        self.journey = journey
        self.steps = journey.outline
        self.regions = run.plan.trialRegions
        self.quietTimes = self.steps.map { _ in 0 }
        self.restartingServices = restartingServices
    }

    /// Returns the first of a new play's numbers.
    ///
    /// A service may choose a home region by such a number. It depends only on the script and its
    /// repetition, so that a trial gets the same values in every run, and alone.
    func makeNumber(for script: Script) -> Int {
        while true {
            self.playCounts[script, default: 0] += 1
            let seed = "\(script) \(self.playCounts[script, default: 0])"
            let count = UInt64(Self.numbers.count / Self.numbersPerPlay)
            let index = Int(XXHash64.hash(Array(seed.utf8)) % count)
            let number = Self.numbers.lowerBound + index * Self.numbersPerPlay
            if self.customersByPlay[number] == nil { return number }
        }
    }

    /// Whether a copy has called a table or a copy in another region.
    var hasCrossedRegions: Bool {
        self.spansRegions || self.run.application?.router?.calls.copyCalls.isEmpty == false
    }

    /// Returns the copy that serves a path in a region.
    func copy(for target: String, in region: String) -> ServiceCopyOutcome? {
        guard self.regions.contains(region), let application = self.run.application else {
            return nil
        }
        let port = application.router?.copyPort(for: target, in: region)
        return application.outcomes.first { $0.port == port }
    }

    func countTruncatedBody() { self.truncatedBodyCount += 1 }

    /// Plays a script, again if a background request took the place of a call's request.
    func play(_ script: Script) async throws(CheckStopped) -> Play {
        for tries in 1... {
            let spannedRegions = self.spansRegions
            let play = try await ScriptPerformance(script, on: self).play()
            if script.onlyRegion != nil, self.spansRegions != spannedRegions { continue }
            guard play.omission != nil, self.background.hasIdleRequests, tries < Self.triesMax
            else { return play }
        }
        preconditionFailure("the loop has no end")
    }

    func checkContinuation() throws(CheckStopped) {
        if self.run.isInterrupted { throw CheckStopped("the run was interrupted") }
        if self.run.cluster.isGone { throw CheckStopped("the cluster has stopped") }
        if let problem = self.run.application?.problem { throw CheckStopped(problem) }
        if let full = self.run.outside.first(where: { $0.log.unrecorded + $0.log.rejected > 0 }) {
            throw CheckStopped("the calls to \(full.settings.name) were too many or too large")
        }
    }

    // MARK: Incidents

    /// The copies that must not exit, with their exits so far.
    var copies: [ServiceCopyOutcome] {
        self.run.application?.outcomes.filter { !self.restartingServices.contains($0.service) }
            ?? []
    }

    /// Returns the first copy that has exited since the state `before`.
    func findCrash(since before: [ServiceCopyOutcome]) -> Play.Incident? {
        zip(before, self.copies).first { $0.exitCount < $1.exitCount }.map {
            .crash(copy: $1.name, text: $1.exits.last?.text ?? "")
        }
    }

    /// Restarts the copy of an incident, so that the next play finds a working one.
    func recover(from incident: Play.Incident) async throws(CheckStopped) {
        if case .hang(let copy) = incident {
            try await self.cluster.restart(copy)
        }
        try await self.awaitCopies()
    }

    func awaitCopies() async throws(CheckStopped) {
        if let problem = await self.run.application?.awaitReady(isInterrupted: {
            self.run.isInterrupted
        }) {
            throw CheckStopped(problem)
        }
    }
}
