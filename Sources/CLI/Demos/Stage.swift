import ClusterFiles
import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import Experiments
import Glibc
import JSON
import Primitives
import TableTemplates
import TemporaryClusters
import Topology

/// Where a demonstration plays: its cluster, what people see of it, and the time they get.
@MainLoop final class Stage {
    private let loop: EventLoop
    private let screen: Screen
    private let audience: Audience
    private let directory: RunDirectory
    private var cluster: RunCluster?
    /// An experiment that is under way, with a cluster of its own.
    private var experiment: RunProgram?
    private(set) var virginia: Customer
    private(set) var ireland: Customer
    private var demonstration: (any Demonstration)?
    private var sceneCount = 0
    private var stillCount = 0
    private var isPlaying = false
    /// Between the start of its processes and the moment at which they can be ended.
    private var isOpening = false
    private var isClosed = false

    /// How long anything that must happen is waited for.
    private static let patience: Nanoseconds = .seconds(30)

    init(_ screen: Screen, _ audience: Audience, _ directory: RunDirectory, on loop: EventLoop) {
        self.screen = screen
        self.audience = audience
        self.directory = directory
        self.loop = loop
        self.virginia = Customer(in: "us-east-1", port: 0, counting: "", on: loop)
        self.ireland = Customer(in: "eu-west-1", port: 0, counting: "", on: loop)
    }

    func perform(_ demonstration: any Demonstration) async throws(ClusterError) {
        let playbill = type(of: demonstration).playbill
        self.demonstration = demonstration
        self.screen.title(playbill.title)
        self.screen.say(playbill.opening)
        async let reading: Void = self.audience.hasRead(playbill.opening)
        try await self.open(playbill)
        await reading
        if let count = self.cluster?.state.nodes.count {
            self.screen.aside(
                "This demo runs on a real cluster of \(count) nodes on this machine."
            )
        }
        // It ends with this function.
        async let _: Void = self.film()
        try await demonstration.play(on: self)
        await self.hold()
        self.screen.suggest(playbill.next.map { ("atoll " + $0.command, $0.purpose) })
    }

    var now: Nanoseconds { self.loop.now }

    // MARK: The cluster

    /// Starts a cluster with an empty table; the one before ends.
    func open(_ playbill: Playbill, settings: [String]? = nil) async throws(ClusterError) {
        guard var scenery = playbill.scenery else { return }
        scenery.settings = settings ?? scenery.settings
        guard !self.isClosed else { throw ClusterError("the demonstration is over", hint: "") }
        await self.cluster?.stop()
        let text = Array(scenery.topology.utf8)
        let topology: Topology
        do {
            topology = try Topology(yaml: text, path: self.directory.topology)
            try Files.write(text, to: self.directory.topology)
        } catch {
            throw ClusterError("cannot create a cluster: \(error)", hint: "")
        }
        self.screen.prompt("starting two regions on this machine …")
        self.isOpening = true
        defer {
            self.isOpening = false
            self.screen.removePrompt()
        }
        let cluster = try await RunCluster.start(
            topology,
            in: self.directory,
            isRecorded: false,
            on: self.loop
        )
        self.cluster = cluster
        self.isOpening = false
        let regions = cluster.state.regions.map { region in
            Customer(in: region.name, port: region.port, counting: scenery.number, on: self.loop)
        }
        (self.virginia, self.ireland) = (regions[0], regions[1])
        let table = scenery.table(Customer.table, in: regions.map(\.region))
        try await TableMaker(cluster.state, on: self.loop).make([table])
    }

    /// Ends the cluster and deletes all that it kept.
    func close() async {
        self.isClosed = true
        self.screen.close()
        while self.isOpening { await self.loop.sleep(milliseconds: 20) }
        await self.cluster?.stop()
        await self.experiment?.stop()
        try? Files.remove(self.directory.path)
        self.audience.leave()
    }

    /// A client that asks one node, and no other.
    func customer(at node: String) -> Customer {
        let state = self.cluster?.state.nodes.first { $0.name == node }
        return Customer(
            in: state?.region ?? node,
            port: state?.port ?? 0,
            counting: self.virginia.number,
            on: self.loop
        )
    }

    /// A region's cache, which has one node.
    func cache(of customer: Customer) throws(ClusterError) -> CacheCustomer {
        let cache = self.cluster?.state.dax.first { $0.region == customer.region }
        guard let port = cache?.nodes.first?.port else {
            throw ClusterError("\(customer.region) has no cache", hint: "")
        }
        return CacheCustomer(beside: customer, port: port, on: self.loop)
    }

    func call<Response>(
        _ route: Route<NoParameters, Response>
    ) async throws(ClusterError) -> Response {
        guard let cluster = self.cluster else {
            throw ClusterError("no cluster is running", hint: "")
        }
        return try await cluster.call(route)
    }

    /// An operator in Virginia.
    func work() throws(ClusterError) -> TableWork {
        guard let cluster = self.cluster else {
            throw ClusterError("no cluster is running", hint: "")
        }
        return TableWork(cluster, in: self.virginia.region, on: self.loop)
    }

    /// Does what a command line does, and shows it with the first lines of what it prints.
    func run(_ line: String, showing count: Int = 0) async throws(ClusterError) {
        try await self.run(line, showing: { Array($0.prefix(count)) })
    }

    /// The same with those lines that `chosen` takes of all that are not empty.
    func run(_ line: String, showing chosen: ([String]) -> [String]) async throws(ClusterError) {
        self.screen.command("atoll " + line)
        let end = await (try self.start(line)).ended()
        let text = self.text(of: "output")
        guard end == .status(0) else {
            throw ClusterError("\"atoll \(line)\" failed: \(text)", hint: "")
        }
        let lines = chosen(text.split(separator: "\n").map(String.init))
        guard !lines.isEmpty else { return }
        self.screen.print(lines + [""])
        await self.audience.hasRead(lines.joined(separator: " "))
    }

    /// What it prints goes to the file `output`.
    private func start(_ line: String) throws(ClusterError) -> RunProgram {
        let path = self.directory.path + "/output"
        let output = Glibc.open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        defer { Glibc.close(output) }
        return try RunProgram(
            [Program.ownPath] + line.split(separator: " ").map(String.init),
            isLine: false,
            in: self.directory.path,
            ClientEnvironment.current.setting(["ATOLL_DIR": self.directory.cluster]),
            output: output,
            on: self.loop
        )
    }

    /// Runs an experiment that is built in on one kind of table; gives its report, held or not.
    func report(of name: String, on kind: Consistency) async throws(ClusterError) -> JSONValue {
        guard !self.isClosed else { throw ClusterError("the demonstration is over", hint: "") }
        let line = "run \(name) --consistency \(kind.rawValue)"
        try? Files.write(
            EmbeddedFiles.bytes(of: "experiments/\(name).yaml"),
            to: "\(self.directory.path)/\(name)"
        )
        self.screen.command("atoll " + line)
        self.screen.prompt("running on this machine, for about 15 s …")
        defer { self.screen.removePrompt() }
        self.experiment = try self.start(line)
        _ = await self.experiment?.ended()
        let text = self.text(of: "cluster/runs/\(name)-\(kind.rawValue)-1/report.json")
        guard !self.isClosed, let report = try? JSONValue(parsing: Array(text.utf8)) else {
            throw ClusterError("\"atoll \(line)\" failed: \(self.text(of: "output"))", hint: "")
        }
        return report
    }

    /// Shows two kinds side by side, and keeps their report where those of all runs are.
    func keep(_ comparison: SideBySide) async throws(ClusterError) {
        let (report, place) = (comparison.json, try RunDirectory.make(comparison.name))
        try ReportFiles.write(report, to: place)
        let table = SideBySide.table(of: report, self.screen.style)
        self.screen.print([""] + table.split(separator: "\n").map(String.init) + [""])
        self.screen.print(["Comparison report: \(place.page)", ""])
        await self.audience.hasRead(table)
    }

    /// Makes a shell script where commands begin, and shows it.
    func write(_ script: String, _ name: String) throws(ClusterError) {
        let path = "\(self.directory.path)/\(name)"
        do throws(FileError) {
            try Files.write(Array("#!/bin/sh\n\(script)\n".utf8), to: path)
        } catch {
            throw ClusterError("cannot write \(path): \(error.description)", hint: "")
        }
        chmod(path, 0o700)
        self.screen.command("cat \(name)")
        self.screen.print(["#!/bin/sh", script])
    }

    /// What a file holds that lies where commands begin; nothing if there is none.
    func text(of name: String) -> String {
        String(decoding: (try? Files.read("\(self.directory.path)/\(name)")) ?? [], as: UTF8.self)
    }

    /// Returns when something is true of the cluster.
    func wait(
        until what: String,
        _ isTrue: @MainLoop () async -> Bool
    ) async throws(ClusterError) {
        let deadline = self.loop.now + Self.patience
        while !(await isTrue()) {
            guard self.loop.now < deadline else {
                throw ClusterError(
                    "timed out after \(Figures.duration(Self.patience)) waiting until \(what)",
                    hint: "This machine may be busy: try again."
                )
            }
            await self.loop.sleep(milliseconds: 1)
        }
    }

    /// Returns when both regions have so many items.
    func waitForOrders(_ count: Int) async throws(ClusterError) {
        try await self.wait(until: "both regions have \(count) orders") {
            let (left, right) = (await self.virginia.count(), await self.ireland.count())
            return left == count && right == count
        }
    }

    /// By partition: the node that leads it in a region, and how many items are there.
    func leaders(
        in region: Customer
    ) async throws(ClusterError) -> [(node: String, items: UInt64)] {
        let regions = try await self.call(SupervisorAPI.status).regions
        let tables = regions.filter { $0.name == region.region }.flatMap(TableReport.all)
        return tables.flatMap(\.partitions).map {
            ($0.lead?.leader ?? "", UInt64($0.lead?.items ?? 0))
        }
    }

    // MARK: Telling

    /// Says what comes and waits for a key; then people see the regions while it happens.
    func scene(_ text: String, showsRegions: Bool = true) async {
        await self.hold()
        self.sceneCount += 1
        self.screen.announce(self.sceneCount, text)
        await self.audience.isReady(after: text, self.screen)
        self.isPlaying = showsRegions
    }

    /// Says what came of it, beneath the regions as they are now.
    func say(_ text: String) async {
        await self.hold()
        self.screen.say(text)
        await self.audience.hasRead(text)
    }

    /// Lets some time pass, so that people can follow.
    func pause(milliseconds: Int) async { await self.audience.watches(milliseconds: milliseconds) }

    /// Lets time pass that the story needs, at whatever pace people read.
    func rest(milliseconds: UInt64) async { await self.loop.sleep(milliseconds: milliseconds) }

    /// The regions as they are now stay on the screen, and the scene goes on beneath.
    func still(then what: String) async {
        await self.still()
        self.screen.aside(what)
    }

    func still() async {
        guard let demonstration = self.demonstration else { return }
        self.stillCount += 1
        self.screen.draw(await demonstration.picture(self))
        self.screen.keep()
    }

    /// The last of a scene.
    private func hold() async {
        guard self.isPlaying else { return }
        self.isPlaying = false
        await self.still()
    }

    /// Draws the regions again and again while a scene goes on.
    private func film() async {
        guard self.screen.isLive, let demonstration = self.demonstration else { return }
        while !Task.isCancelled {
            let still = self.stillCount
            if self.isPlaying {
                let picture = await demonstration.picture(self)
                // Perhaps the scene has ended meanwhile.
                if self.isPlaying, still == self.stillCount { self.screen.draw(picture) }
            }
            await self.loop.sleep(milliseconds: 40)
        }
    }

    /// A picture of these rows, with what the cluster says of faults, and of changes that wait.
    func picture(
        _ virginia: [Picture.Row],
        _ ireland: [Picture.Row],
        withQueues: Bool = false
    ) async -> Picture {
        var picture = Picture(
            .init(self.virginia.region, "Virginia", virginia),
            .init(self.ireland.region, "Ireland", ireland)
        )
        if let faults = try? await self.call(SupervisorAPI.faults).faults {
            picture.show(faults: faults)
        }
        if withQueues, let lag = try? await self.call(SupervisorAPI.lag).lag {
            picture.show(lag: lag)
        }
        return picture
    }
}
