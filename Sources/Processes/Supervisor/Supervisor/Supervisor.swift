public import CommandKit
import Dashboard
import EventLoop
import Glibc
import HTTPClient
import Primitives
import Topology
import Tracing

/// What `atoll up` was asked for.
struct SupervisorOptions: Sendable {
    var cluster: String
    /// Under which numbers the data go on, or begin.
    var admission: Admission
    /// Of the cluster's directory.
    var lock: DirectoryLock
    /// The command that asked.
    var start: StartCommand
    var portOffset: Int
    /// This binary, which the gateway runs too, and the nodes until they are upgraded.
    var program: String
    /// Where all that happens is written down, absolute.
    var recording: Recording?
    /// Where clients may come from beside this machine.
    var address = ListenAddress.loopback
    /// Whether everything ends when standard input closes.
    var diesWithParent = false
    /// Goes over what any file says.
    var replication: ReplicationDelay?
    /// A value of `global-endpoint`, which does so too.
    var routing: String?
    /// Likewise.
    var time: TimeScale?
    /// Where gateway and nodes send spans.
    var traces: TraceSettings?
    /// Whether `--immediate` overrides the topology file.
    var isImmediate = false
    /// The options that `atoll local` passes on to the gateway; empty for any other start.
    var localWords: [String] = []
    /// The processes must be gone so soon after they were asked to stop.
    var graceMilliseconds: UInt64 = 5_000
    var readyMilliseconds: UInt64 = 60_000
}

/// Runs a cluster: starts its processes, watches them, breaks and heals them when asked, and ends
/// them all before it ends itself.
///
/// It decides nothing about data. It knows processes, the control endpoints of the nodes and of the
/// gateway, and the plan of faults; it serves the control API that the commands, scripts and a
/// dashboard share.
@MainLoop public final class Supervisor {
    let loop: EventLoop
    let options: SupervisorOptions
    /// The file that was started or applied last.
    var file: Topology
    /// Who is in the cluster.
    var charter: Charter
    /// Both together.
    ///
    /// Positions are the charter's numbers and stay for ever: what is gone keeps its own, so that
    /// none which somebody holds while he waits comes to mean something else.
    var topology: Topology
    /// Counts what processes have to be told of file and charter.
    var revision = 0
    var starts: StartLedger
    var programs: ProgramChoice
    /// The bytes of the file.
    var topologyText: [UInt8] = []
    var keyKeepers: [KeyKeeper] = []
    var isStateSaved = true
    var ports: ClusterPorts
    let directory: ClusterDirectory
    let http: HTTPClient
    let style: TextStyle
    /// By id, also those that are gone.
    var nodes: [NodeProcess]
    let changes: ChangeWatch
    let wrongClocks: ClockArchive
    let conflicts: ConflictArchive
    private(set) lazy var copies = CopyWatch(self.nodes, on: self.loop) { [unowned self] page in
        await self.askAll(page, timeoutMilliseconds: 1_000)
    }
    private(set) lazy var gateway = self.makeGatewayKeeper()
    private(set) lazy var dax = self.makeDaxKeeper()
    private(set) lazy var camera = self.makeCamera()
    private(set) lazy var caches = self.makeCacheWatch()
    /// Nil unless it is attached to nodes on other hosts.
    private(set) lazy var hosts = self.file.hasHosts ? HostDesk(of: self) : nil
    private(set) lazy var briefing = Briefing(of: self)
    private(set) lazy var desk = ChangeDesk(of: self)
    private(set) lazy var routes = RouteDesk(of: self)
    private(set) lazy var services = self.makeServices()
    private(set) lazy var trafficWatch = TrafficWatch(on: self.loop, self.usage, self.caches) {
        [unowned self] in
        self.topology.tables.capacity ?? .real
    }
    private(set) lazy var usage = UsageDesk(
        self.http,
        on: self.loop,
        gatewayPort: self.ports.gateway
    ) { [unowned self] in
        self.nodes
    }
    private(set) lazy var scheduler = FaultScheduler(
        FaultPlan(self.topology),
        host: self,
        wipeTurn: self.changeTurn,
        on: self.loop
    )
    private(set) lazy var settings = SettingsSender(of: self)
    /// Serializes membership changes, upgrade steps, snapshots and disk wipes.
    let changeTurn = Turnstile()
    var server: HTTPServer?
    var phase = ClusterState.Phase.starting
    var failure: String?
    /// Why the history has no final states, once it has ended.
    var historyGap: String?
    let startedAt: UInt64
    /// Latest events for people, the oldest first.
    private(set) var events: [(at: UInt64, text: String)] = []
    private(set) var isStopping = false
    private var stopWaiter: CheckedContinuation<Void, Never>?
    private static let eventsMax = 100

    init(
        _ file: Topology,
        _ ports: ClusterPorts,
        _ options: SupervisorOptions,
        style: TextStyle,
        on loop: EventLoop
    ) {
        self.loop = loop
        let topology = file.numbered(by: options.admission.charter)
        self.file = file
        self.topology = topology
        self.options = options
        self.charter = options.admission.charter
        self.starts = StartLedger(ClusterDirectory(cluster: options.cluster))
        self.ports = ports
        self.style = style
        self.directory = ClusterDirectory(cluster: options.cluster)
        self.programs = ProgramChoice(self.directory, origin: options.program)
        self.http = HTTPClient(loop)
        self.startedAt = loop.now
        self.nodes = topology.nodes.map { NodeProcess($0, of: topology, ports) }
        self.changes = ChangeWatch(self.nodes, self.http, on: loop)
        self.wrongClocks = ClockArchive(
            regions: self.nodes.filter { !$0.isGone }.map(\.region),
            path: self.directory.wrongClocks
        )
        self.conflicts = ConflictArchive(
            LedgerNodes(self.changes, self.http),
            self.wrongClocks,
            path: self.directory.conflictNumbers
        )
    }

    /// The desired state of the cluster under the active faults.
    var plan: FaultPlan { self.scheduler.plan }

    /// The nodes that are not gone.
    var members: [NodeProcess] { self.nodes.filter { !$0.isGone } }
    /// The names of the regions that are not gone.
    var regionNames: [String] { self.topology.presentRegions.map(\.name) }

    func standing(of node: NodeProcess) -> Charter.NodeStanding {
        self.charter.nodes[node.index].standing
    }

    /// Starts everything, serves until told to stop, ends everything; returns the exit status.
    func run() async -> Int32 {
        do throws(LoopError) {
            for number in Inheritance.stopSignals {
                try self.loop.onSignal(number) { self.requestStop() }
            }
            if self.options.diesWithParent {
                try self.loop.dieWithParent { self.requestStop() }
            }
        } catch {
            Console().error(error.description)
            return ExitCode.failed
        }
        do throws(ClusterError) {
            try await self.start()
        } catch {
            if !self.isStopping {
                self.failure = error.message
                Console().error(error.message, hint: error.hint)
            }
            await self.stop(phase: self.isStopping ? .stopped : .failed)
            return ExitCode.failed
        }
        if !self.isStopping {
            await withCheckedContinuation { self.stopWaiter = $0 }
        }
        self.say("stopping \(self.options.cluster) …")
        if self.failure == nil { await self.endHistory() }
        await self.stop(phase: .stopped)
        self.say("stopped")
        return self.failure == nil ? ExitCode.done : ExitCode.failed
    }

    /// Says why it cannot go on, and begins to stop.
    func fail(_ error: ClusterError) {
        guard !self.isStopping else { return }
        self.failure = error.message
        Console().error(error.message, hint: error.hint)
        self.requestStop()
    }

    /// Begins to stop; a second request kills at once.
    func requestStop() {
        if self.isStopping {
            for node in self.nodes { node.signal(SIGKILL) }
            return
        }
        self.isStopping = true
        self.stopWaiter?.resume()
        self.stopWaiter = nil
    }

    /// Ends every process: asks first, insists after the grace period, returns when all are gone.
    private func stop(phase: ClusterState.Phase) async {
        self.isStopping = true
        await self.dax.stop()
        if self.phase == .ready { await self.services.backups.stop() }
        let served = self.nodes.filter { $0.condition == .ready }.map(\.name)
        // In good order they would write into whatever has the directory's path now.
        let isOrderly = !self.hasLostDirectory
        for trouble in await self.hosts?.detach() ?? [] {
            self.say(
                self.style.yellow("warning: ") + trouble
                    + "; the agent will heal its node automatically"
            )
        }
        let children = self.nodes.filter { $0.localPid != nil }
        for node in children {
            node.condition = .stopping
            // A stopped process would not see the request.
            node.signal(SIGCONT)
            node.signal(isOrderly ? SIGTERM : SIGKILL)
            node.closeInput()
        }
        self.gateway.stop()
        let insist = self.loop.timer(afterNanoseconds: self.options.graceMilliseconds * 1_000_000) {
            for node in self.nodes where node.signal(SIGKILL) {
                self.note("\(node.name) did not stop in time and was killed")
            }
            self.gateway.signal(SIGKILL)
        }
        for node in children { await node.exited() }
        await self.gateway.exited()
        insist.cancel()
        if isOrderly { self.starts.note(served) }
        self.camera.add(.end, "the cluster was stopped")
        self.server?.close()
        self.phase = phase
        self.saveState()
    }

    // MARK: Telling

    func say(_ text: String) { Console().print(text + "\n") }

    /// Tells an event and keeps it for `atoll status`, by the time when it happened.
    func note(
        _ text: String,
        at time: UInt64? = nil,
        _ kind: FilmEvent.Kind = .note,
        of fault: ActiveFault? = nil
    ) {
        let time = time ?? self.loop.now
        self.camera.add(
            FilmEvent(
                at: self.camera.time(time),
                kind,
                TextStyle.plainText(text),
                fault: fault?.name
            )
        )
        let place = self.events.lastIndex { $0.at <= time }.map { $0 + 1 } ?? 0
        self.events.insert((time, text), at: place)
        if self.events.count > Self.eventsMax { self.events.removeFirst() }
        self.say(text)
    }

    /// What others can know of this cluster.
    var state: ClusterState {
        let pid = getpid()
        var state = ClusterState(self.options.cluster, in: self.directory, self.phase, pid: pid)
        state.controlPort = self.ports.control
        state.gatewayPort = self.ports.gateway
        state.gatewayPid = self.gateway.pid
        state.portOffset = self.options.portOffset
        state.topology = Files.withoutLinks(self.topology.path)
        state.regions = self.topology.presentRegions.map {
            ClusterState.Region(name: $0.name, port: self.ports.regions[Int($0.id.rank)])
        }
        state.nodes = self.members.map {
            ClusterState.Node(
                name: $0.name,
                region: $0.region,
                zone: $0.node.zone,
                port: $0.port,
                pid: $0.localPid
            )
        }
        state.failure = self.failure
        state.historyGap = self.historyGap
        state.dax = self.dax.clusters.map(\.state)
        state.globalPort = self.topology.routing == nil ? nil : self.ports.global
        state.dnsPort = self.topology.routing == nil ? nil : self.ports.dns
        state.options = self.options.start.settings
        state.localCommand = self.options.start.localCommand
        return state
    }
}
