public import CommandKit
import ControlAPI
public import EventLoop
import JSON
import Primitives
import UserText

/// Runs the steps of a demo file in their order, and makes a slide of each.
@MainLoop public final class ScriptPlayer {
    /// The items that a region returned.
    struct Reading {
        var items: Items
        /// False if an MRSC table has no quorum there, so that it serves only eventual reads.
        var isConsistent: Bool = true
    }

    /// A request that has been sent.
    struct Exchange {
        var startedAt: Nanoseconds
        /// Nil until the response has arrived.
        var text: String?
        var duration: Nanoseconds = 0
    }

    /// A play appends steps while it runs.
    var script: DemoScript { didSet { self.tracker.script = self.script } }
    let backend: any ScriptBackend
    let values: ValueTable
    let tracker: ReplicaTracker
    /// What each region last returned; nil where the read failed.
    private(set) var readings: [Reading?] = []
    var exchanges: [Int: Exchange] = [:]
    /// The responses that have arrived and not been recorded, and the requests not yet drawn.
    var responses: [(request: Int, response: SupervisorAPI.DynamoDBResponse)] = []
    var undrawnRequests: [Int] = []
    var faults: [DemoScript.Fault] = []
    /// The time at which the setup ended.
    private(set) var origin: Nanoseconds = 0
    /// The log of each step that has run, and the time of its last attempt since ``origin``.
    var performed: [(log: [String], at: Nanoseconds)] = []
    private var picture: Picture?
    private var lastSlide: Slide = Slide(text: "")

    init(_ script: DemoScript, on backend: any ScriptBackend, values: ValueTable? = nil) {
        (self.script, self.backend) = (script, backend)
        self.values = values ?? ValueTable(script.shownTables)
        self.tracker = ReplicaTracker(script, on: backend, values: self.values)
    }

    /// Plays on a cluster of the demo's own.
    public convenience init(_ script: DemoScript, controlPort: UInt16, on loop: EventLoop) {
        self.init(
            script,
            on: ClusterBackend(script, runID: nil, controlPort: controlPort, on: loop)
        )
    }

    public convenience init(simulating script: DemoScript) {
        self.init(script, on: SimulatedBackend(script))
    }

    /// The backend of a file that plays in simulation.
    var simulation: SimulatedBackend {
        guard let simulation = self.backend as? SimulatedBackend else {
            preconditionFailure("the reader makes a file with such a step play in simulation")
        }
        return simulation
    }

    /// The time since the setup ended.
    var elapsed: Nanoseconds { self.backend.now - self.origin }

    func prepare() async throws(ClusterError) {
        try await self.backend.prepare(self.script)
        try await self.readItems()
        try await self.tracker.start(with: self.readings[0]?.items ?? [:])
        self.origin = self.backend.now
        (self.backend as? SimulatedBackend)?.setupEnd = self.origin
        self.lastSlide.rows = self.rows
    }

    /// Runs all steps without a pause, so that a presenter's pace cannot change the result.
    @discardableResult public func play(onSlide: (Slide) -> Void = { _ in })
        async throws(ClusterError) -> [Slide]
    {
        try await self.prepare()
        let isTimed = self.script.steps.contains { $0.at != nil }
        var slides: [Slide] = []
        for _ in self.script.steps {
            let slide = try await self.playStep()
            slides.append(slide)
            if !isTimed { onSlide(slide) }
        }
        // The response to a step with a time can arrive during any later step.
        for index in slides.indices where isTimed {
            try self.checkTimedRequest(at: index)
            slides[index].log = self.log(ofStep: index)
            onSlide(slides[index])
        }
        return slides
    }

    /// Runs the next step, and shows the cluster as it is just before the step after that.
    func playStep() async throws(ClusterError) -> Slide {
        let (index, eventCount) = (self.performed.count, self.tracker.events.count)
        let action = self.script.steps[index].action
        try await self.performStep()
        if let next = self.script.steps.dropFirst(index + 1).first?.at {
            try await self.advance(to: next)
        } else if case .request(let request) = action {
            try await self.waitForResponse(to: request)
        }
        var slide = Slide(text: self.lastSlide.text)
        switch action {
        case .say(let text) where self.script.steps[index].at == nil:
            (slide, slide.text) = (self.lastSlide, text)
        case .say(let text):
            slide.text = text
            try await self.observe()
        // Reading the items would wait for the election that the next step is meant to meet.
        case .fault(let fault) where fault.isOnNodes && !self.script.isSimulated: break
        default: try await self.observe()
        }
        if case .show = action, let picture = self.picture {
            (slide.table, slide.ring) = (picture.table, picture.ring)
        }
        slide.rows = slide.table.isEmpty ? self.rows : []
        slide.log = self.log(ofStep: index)
        slide.events = Array(self.tracker.events[eventCount...])
        let losses = self.tracker.events.describeLosses(
            from: eventCount,
            regions: self.script.regions
        )
        slide.result = (losses + (self.picture?.notes ?? [])).joined(separator: " ")
        (self.picture, self.lastSlide) = (nil, slide)
        return slide
    }

    /// Lets time pass until an instant since the setup.
    func advance(to time: Nanoseconds) async throws(ClusterError) {
        if time > self.elapsed { try await self.backend.sleep(for: time - self.elapsed) }
    }

    /// Runs the next step without looking at its effects.
    func performStep() async throws(ClusterError) {
        let step = self.script.steps[self.performed.count]
        if let at = step.at { try await self.advance(to: at) }
        (self.backend as? SimulatedBackend)?.waitsForEffects = step.at == nil
        try await self.collectHeldChanges()
        var startedAt = self.elapsed
        let log: [String]
        do throws(ClusterError) {
            log = try await self.perform(step, startedAt: &startedAt)
        } catch {
            let place = self.script.locate(step.line)
            guard step.line != nil, !error.message.hasPrefix(place) else { throw error }
            throw ClusterError("\(place): \(error.message)", hint: error.hint)
        }
        self.performed.append((log, startedAt))
    }

    private func perform(_ step: DemoScript.Step, startedAt: inout Nanoseconds)
        async throws(ClusterError) -> [String]
    {
        switch step.action {
        case .say: return []
        case .request(let index) where step.at != nil: self.startRequest(index)
        case .request(let index): startedAt = try await self.runRequest(index)
        case .deliver(let delivery): return try await self.deliver(delivery)
        case .fault(let fault): return try await self.inject(fault)
        case .heal: return try await self.heal()
        case .wait(let span):
            try await self.backend.sleep(for: span)
            return ["waited \(DisplayFormat.duration(span))"]
        case .show(let view): try await self.show(view)
        case .operate(let operation):
            return ["atoll " + (try await self.backend.operate(operation))]
        case .load(let load):
            try await self.backend.setLoad(load)
            return [load.map(Self.describe) ?? "stopped the load"]
        case .disturb(let from, let to, let delay):
            self.simulation.disturbLink(from: from, to: to, delay: delay)
            let messages = "the messages from \(from) to \(to)"
            return [
                delay.map { "held \(messages) for \(DisplayFormat.duration($0))" }
                    ?? "dropped \(messages)"
            ]
        }
        return []
    }

    private static func describe(_ load: SupervisorAPI.LoadGeneratorRequest) -> String {
        let details = [
            load.readPercent.map { "\($0)% reads" }, load.hotPercent.map { "\($0)% to one key" },
            load.shedMs.map { "shed after \($0) ms" },
        ]
        let rate = "load: \(load.rate ?? 0) requests per second"
        return ([rate] + details.compactMap { $0 }).joined(separator: ", ")
    }

    // MARK: Looking at the cluster

    /// The lines that show each region's items.
    var rows: [[String]] {
        guard !self.script.shownTables.isEmpty else { return [] }
        return self.readings.map { reading in
            guard let reading else { return ["unavailable"] }
            return self.values.describe(reading.items)
                + (reading.isConsistent ? [] : ["(no quorum: eventual read)"])
        }
    }

    /// Reads the items, and adds what has happened to them to the diagram.
    func observe() async throws(ClusterError) {
        try await self.collectHeldChanges()
        try await self.readItems()
        let finished = exchange(&self.undrawnRequests, with: [])
        guard !self.script.hasDeliveries else { return }
        let keys = Set(self.readings.flatMap { $0.map { Array($0.items.keys) } ?? [] })
        try await self.tracker.observe(keys: keys.sorted(), finished: finished)
    }

    func readItems() async throws(ClusterError) {
        var readings: [Reading?] = []
        for region in self.script.regions.indices {
            var reading: Reading?
            try await self.backend.wait(for: self.script.regions[region]) {
                () throws(ClusterError) in
                reading = try await self.readItems(in: region)
                // After a heal, a region may need an election before it can respond.
                let hasFault = self.faults.contains { $0.region == region && $0.clockOffset == nil }
                return reading != nil || hasFault || self.script.isSimulated
            }
            readings.append(reading)
        }
        self.readings = readings
    }

    private func readItems(in region: Int) async throws(ClusterError) -> Reading? {
        guard !self.isDown(region) else { return nil }
        let isConnected = self.script.regions.indices.contains {
            $0 != region && !self.isCut($0, region)
        }
        let isConsistent =
            isConnected || !self.script.shownTables.contains(where: self.script.isStrong)
        return try await self.backend.readItems(
            of: self.script.shownTables,
            in: region,
            isConsistent: isConsistent,
            self.values
        ).map { Reading(items: $0, isConsistent: isConsistent) }
    }

    private func show(_ view: DemoScript.View) async throws(ClusterError) {
        var (picture, isMet) = (Picture(), true)
        _ = try await self.backend.poll { () throws(ClusterError) in
            if view.subject == .items {
                try await self.readItems()
                picture.facts["items"] = self.readings[view.region]?.items.count
            } else {
                picture = try await PictureMaker(script: self.script, backend: self.backend).make(
                    view
                )
            }
            isMet = view.expectation?.isMet { picture.facts[$0].map(String.init) } ?? true
            return isMet || view.expectation?.repeats == false
        }
        guard isMet else {
            let facts = view.subject.facts.map {
                "\($0): \(picture.facts[$0].map(String.init) ?? "unknown")"
            }
            throw .unexpectedResult(facts.joined(separator: ", "))
        }
        self.picture = picture
    }
}

extension ClusterError {
    static func unexpectedResult(_ text: String) -> ClusterError {
        ClusterError(
            "the result is not the expected one: \(TextEscaper.escapeForTerminal(text))",
            hint: "Correct the step's expect, or the steps before it."
        )
    }
}
