import CommandKit
import ControlAPI
import ControlServer
import EventLoop
import Glibc
import HTTPClient
import Topology

/// Keeps one node on its host: starts it, does to its process what faults ask, and ends with it.
///
/// It does not start a node again that has ended by itself: it ends too, and whatever runs it
/// sees that, counts it and heals it.
@MainLoop final class Agent {
    /// The longest pause between steps; an order, a signal or the node's exit ends a pause early.
    private static let pauseMilliseconds: (ready: UInt64, notReady: UInt64) = (500, 100)
    /// The minimum interval between polls of a ready node; the next step makes it about a second.
    private static let pollInterval: UInt64 = 900_000_000
    /// The interval between attempts to have enough agents confirm the list of founders.
    private static let meetingInterval: UInt64 = 2_000_000_000

    private let loop: EventLoop
    private let settings: AgentSettings
    private let http: HTTPClient
    private let sleeper: Sleeper
    private let keeper: NodeKeeper
    private let meeting: Meeting
    private let starts: RegionStarts
    private var folder: AgentFolder
    private var obedience: Obedience
    private var wish = AgentOrder.Wish.running
    /// The meeting is over: the node may be started.
    private var hasMet = false
    private var isMeeting = false
    private var resumedAt: UInt64?
    /// How often it has undone faults by itself.
    private var healings = 0
    /// The requests that the node has yet to confirm.
    private var owes = (heal: false, keys: false)
    private var isReady = false
    private var nextPollAt: UInt64 = 0
    private var responses = ResponseCache(NodeAPI.changes)
    private var failure: String?
    private var isStopping = false

    init(_ settings: AgentSettings, _ folder: AgentFolder, on loop: EventLoop) {
        self.loop = loop
        self.settings = settings
        self.folder = folder
        self.http = HTTPClient(loop, keepsConnections: true)
        let sleeper = Sleeper(loop)
        self.sleeper = sleeper
        self.keeper = NodeKeeper(log: folder.log, on: loop) { sleeper.wake() }
        self.obedience = Obedience(patience: settings.patience)
        self.meeting = Meeting(settings, on: loop)
        self.starts = RegionStarts(settings, folder, self.http)
    }

    /// Returns when it is told to stop; throws when it cannot go on.
    func run() async throws(ClusterError) {
        let server: HTTPServer
        let router = self.makeRouter()
        do throws(LoopError) {
            for signal in Inheritance.stopSignals {
                try self.loop.onSignal(signal) {
                    self.isStopping = true
                    self.sleeper.wake()
                }
            }
            server = try HTTPServer(self.loop, port: self.settings.port) {
                await router.respond(to: $0)
            }
        } catch {
            throw ClusterError(error.description, hint: "")
        }
        self.say("is listening on \(self.settings.address.text):\(self.settings.port)")
        var nextMeetingAt: UInt64 = 0
        while !self.isStopping, self.failure == nil, !self.keeper.hasFailed {
            await self.step()
            if !self.meeting.isConfirmed, self.loop.now >= nextMeetingAt {
                nextMeetingAt = self.loop.now + Self.meetingInterval
                MainLoop.start { await self.meetAgain() }
            }
            let pause = Self.pauseMilliseconds
            let isSteady = self.isReady && self.failure == nil
            await self.sleeper.sleep(milliseconds: isSteady ? pause.ready : pause.notReady)
        }
        self.isStopping = true
        let hasServed = self.isReady
        self.folder.show(isReady: false)
        await self.keeper.end(inGoodOrder: true)
        if hasServed { await self.starts.tell(self.folder) }
        try? self.folder.noteData()
        server.close()
        if let failure = self.failure { throw ClusterError(failure, hint: "") }
        guard self.keeper.hasFailed else { return self.say("stopped") }
        throw ClusterError(
            "\(self.settings.node.name) exited: \(self.keeper.lastEnd ?? "?")",
            hint: "Restart this agent, or configure its service manager to restart it."
        )
    }

    private func say(_ text: String) { self.settings.say(text) }

    private func step() async {
        if self.obedience.lapses(now: self.loop.now) {
            self.say("lost contact with its supervisor and is healing all faults")
            self.heal()
        }
        // One that was made to forget waits until all others have forgotten too.
        if !self.hasMet, !self.isMeeting, self.wish != .dead || self.folder.word.founders != nil {
            await self.meet()
        }
        await self.settle()
        self.keeper.passOnLog()
        // It is tried again; the node's own writes tell of a full disk.
        try? self.folder.noteData()
        if self.isReady, Files.isGone(self.folder.data) {
            self.failure = "\(self.folder.data) was deleted while its node was running"
        }
        await self.tellNode()
        guard !self.isReady || self.loop.now >= self.nextPollAt else { return }
        self.nextPollAt = self.loop.now + Self.pollInterval
        await self.askNode()
        if self.isReady { MainLoop.start { await self.starts.tell(self.folder) } }
    }

    private func meet() async {
        let (word, hindrance) = (self.folder.word, self.meeting.hindrance)
        let founding = await self.meeting.hold(as: self.report)
        if self.meeting.hindrance != hindrance { self.say(self.meeting.hindrance) }
        // It may have been told to forget in the meantime.
        guard self.folder.word == word else { return }
        do throws(FileError) {
            switch founding {
            case nil, .waits, .doubts, .foreign: return
            case .founds(let list): try self.folder.join(list, hasBegun: false)
            case .goesOn(let list): try self.folder.join(list, hasBegun: self.folder.hasBegun)
            case .rejoins(let list):
                self.say(
                    "is rejoining with an empty disk: the node will be rebuilt from its region"
                )
                try self.folder.join(list, hasBegun: true)
            }
            // A copy of the time before its first start: its name has had data since.
            if !self.folder.holdsData, self.meeting.lastStart(of: word.disk) > 0 {
                try self.folder.becomeAnother()
            }
            self.hasMet = true
        } catch {
            self.failure = error.description
        }
    }

    /// Ends a node that was started among too few to know that its list is not the cluster's.
    private func meetAgain() async {
        guard self.hasMet, !self.meeting.isConfirmed, !self.isMeeting else { return }
        let word = self.folder.word
        self.isMeeting = true
        defer { self.isMeeting = false }
        let founding = await self.meeting.hold(as: self.report)
        guard self.folder.word == word else { return }
        if case .goesOn(let list) = founding, list == word.founders { return }
        guard founding != nil else { return }
        self.say(
            founding == .foreign
                ? self.meeting.hindrance : "received the cluster's initial membership"
        )
        self.hasMet = false
        await self.keeper.end(inGoodOrder: true)
    }

    // MARK: The node

    /// Makes the process what is wished, as far as that can be now.
    private func settle() async {
        if self.wish == .dead { await self.keeper.end(inGoodOrder: false) }
        let mayStart = self.hasMet && !self.keeper.isDamaged && !self.keeper.hasFailed
        if self.wish != .dead, self.keeper.process == nil, mayStart, !self.isStopping {
            do throws(LoopError) {
                try? self.folder.noteData()
                let (origin, disk) = (self.meeting.origin, self.folder.word.disk)
                let last = self.meeting.lastStart(of: disk)
                try self.keeper.start(
                    self.settings.nodeWords(in: self.folder, origin: origin, lastStart: last)
                )
                self.resumedAt = self.folder.hasBegun ? self.loop.now + origin : nil
            } catch {
                self.failure = error.description
            }
        }
        self.keeper.set(isFrozen: self.wish == .frozen && !self.isStopping)
        if self.keeper.process?.isFrozen != false { self.set(isReady: false) }
    }

    private func set(isReady: Bool) {
        self.isReady = isReady
        self.folder.show(isReady: isReady)
    }

    private func askNode() async {
        guard let process = self.keeper.process, !process.isFrozen else { return }
        let port = self.settings.clientPort
        // Unlike its status, a node's change counters cost little while it is idle.
        let request = NodeAPI.changes.request(port: port, timeoutMilliseconds: 1_000)
        let result = await self.http.send(request)
        let status = self.responses.response(result, port: port)
        guard self.keeper.process == process else { return }
        self.set(isReady: status?.ready == true && status?.disk == "ok")
    }

    private func tellNode() async {
        guard self.keeper.process?.isFrozen == false else { return }
        let port = self.settings.clientPort
        if self.owes.heal {
            self.owes.heal = false
            if await self.http.call(NodeAPI.heal, port: port) == nil { self.owes.heal = true }
            self.healings += 1
        }
        guard self.owes.keys else { return }
        self.owes.keys = false
        if await self.http.call(NodeAPI.reloadKeys, port: port) == nil { self.owes.keys = true }
    }

    private func heal() {
        self.wish = .running
        // A process that starts knows of no fault.
        if self.keeper.process != nil { self.owes.heal = true }
    }

    // MARK: The supervisor

    private var report: AgentReport {
        var report = AgentReport()
        (report.shape, report.file) = (self.settings.shape, self.settings.fileDigest)
        (report.disk, report.founders) = (self.folder.word.disk, self.folder.word.founders)
        (report.nodeProcess, report.isDamaged) = (self.keeper.process, self.keeper.isDamaged)
        let absence = self.hasMet ? self.keeper.lastEnd : "its agent " + self.meeting.hindrance
        report.absence = self.keeper.process == nil ? absence : nil
        report.healings = self.healings
        (report.clockNs, report.wallNs) = (self.loop.now + self.meeting.origin, TimeText.now)
        (report.isClockSet, report.keysAtNs) = (self.meeting.isClockSet, self.folder.keys.savedAt)
        (report.starts, report.resumedAtNs) = (self.starts.known.json, self.resumedAt)
        return report
    }

    private func makeRouter() -> Router {
        var router = Router()
        router.add(AgentAPI.report) { _, _ in self.report }
        router.add(AgentAPI.keys) { _, _ in self.folder.keys }
        router.add(AgentAPI.noteStart) { (start, _) throws(APIError) in try self.starts.take(start)
        }
        let invalid = APIError(400, "cannot parse the command; check that the Atoll versions match")
        router.add(AgentAPI.order, invalid: { _ in invalid }) { (order, _) async throws(APIError) in
            try await self.take(order)
        }
        return router
    }

    private func take(_ order: AgentOrder) async throws(APIError) -> AgentReport {
        guard order.shape == self.settings.shape else {
            throw APIError(409, AgentReport.otherShape)
        }
        var problem: String?
        switch self.obedience.take(order, now: self.loop.now) {
        case .refuse(let other): throw APIError(409, AgentReport.otherSupervisor + other)
        // Its wish is void, but a deed is asked only once.
        case .overtaken: if order.wish == self.wish { problem = await self.carryOut(order) }
        case .obey:
            if order.wish != self.wish {
                self.say("received a new desired state for its node: \(order.wish.rawValue)")
            }
            self.wish = order.wish
            // Its supervisor tells the node itself what is in force.
            if self.owes.heal { self.healings += 1 }
            self.owes.heal = false
            problem = await self.carryOut(order)
        }
        self.sleeper.wake()
        var report = self.report
        // Only other agents need the founders and the starts.
        (report.founders, report.starts, report.error) = (nil, nil, problem)
        return report
    }

    /// - Returns: what it could not do, to follow "its agent".
    private func carryOut(_ order: AgentOrder) async -> String? {
        if order.deed == .detach {
            self.say("was detached from its supervisor and is healing all faults")
            self.heal()
        }
        if order.deed != nil { self.keeper.isDamaged = false }
        await self.settle()
        do throws(FileError) {
            if order.deed == .detach { await self.tellNode() }
            guard order.deed == .erase || order.deed == .forget else {
                guard let keys = order.keys, keys.savedAt > self.folder.keys.savedAt else {
                    return nil
                }
                try self.folder.keep(keys)
                self.owes.keys = true
                return nil
            }
            guard self.keeper.process == nil else {
                return "cannot delete the data of a running node"
            }
            self.say("is deleting the data of its node")
            try self.folder.erase()
            guard order.deed == .forget else { return nil }
            try self.folder.forget()
            self.hasMet = false
            return nil
        } catch {
            return error.description
        }
    }
}
