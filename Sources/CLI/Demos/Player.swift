import ClusterFiles
import CommandKit
import EventLoop
import Experiments
import JSON
import TemporaryClusters
import Topology

/// Plays one demo in the terminal, on a temporary cluster.
@MainLoop final class Player {
    private static let redrawMilliseconds: UInt64 = 200

    private let demo: Demo
    private let screen: Screen
    private let pacer: Pacer
    private let directory: RunDirectory
    private let loop: EventLoop
    private var scope: Scope
    private var cluster: TestClusterHandle?
    /// The number of the step whose actions are running.
    private var runningStep: Int?
    /// Whether the cluster's processes exist, but cannot be stopped yet.
    private var isStarting = false
    private var isClosed = false

    init(_ demo: Demo, screen: Screen, pacer: Pacer, in directory: RunDirectory, on loop: EventLoop)
    {
        self.demo = demo
        self.screen = screen
        self.pacer = pacer
        self.directory = directory
        self.loop = loop
        self.scope = demo.scope
    }

    func play() async throws(ClusterError) {
        self.screen.title(self.demo.text("title"))
        self.screen.paragraph(self.demo.text("summary"))
        self.screen.prompt("starting a cluster on this machine …")
        let cluster = try await self.startCluster()
        let runner = ActionRunner(
            definitions: self.demo.actions,
            controlPort: cluster.state.controlPort,
            on: self.loop
        )
        var scope = self.scope
        _ = try await runner.run(self.demo.file.arrayMember("setup"), in: &scope)
        self.scope = scope
        self.screen.removePrompt()
        let nodes = DisplayFormat.pluralize(cluster.state.nodes.count, "node")
        self.screen.note("This demo runs on a real cluster of \(nodes) on this machine.")
        let view = ClusterView(
            demo: self.demo,
            cluster: cluster,
            runner: runner,
            style: self.screen.style
        )
        self.screen.keep(await view.lines(self.scope))
        for (number, step) in zip(1..., self.demo.file.arrayMember("steps")) {
            try await self.play(step, number: number, view: view)
        }
        self.screen.suggest(self.demo.next.map { ("atoll " + $0.command, $0.purpose) })
    }

    private func play(_ step: JSONValue, number: Int, view: ClusterView) async throws(ClusterError)
    {
        let text = self.scope.text(step["text"])
        self.screen.step(number, text: text)
        await self.pacer.waitForStep(text, on: self.screen)
        self.runningStep = number
        if self.screen.isLive { MainLoop.startTask { await self.redraw(view, during: number) } }
        for action in step.arrayMember("run") {
            // The action changes a copy, because the redrawing reads the scope meanwhile.
            var scope = self.scope
            let outcome = try await view.runner.run([action], in: &scope)
            self.scope = scope
            for line in outcome.log { self.screen.note(line) }
        }
        self.runningStep = nil
        self.screen.keep(await view.lines(self.scope, mark: self.scope.fill(step["mark"])))
        let result = self.scope.text(step["result"])
        self.screen.paragraph(result)
        await self.pacer.allowReading(result)
    }

    private func redraw(_ view: ClusterView, during step: Int) async {
        while self.runningStep == step {
            let lines = await view.lines(self.scope)
            if self.runningStep == step { self.screen.draw(lines) }
            await self.loop.sleep(milliseconds: Self.redrawMilliseconds)
        }
    }

    private func startCluster() async throws(ClusterError) -> TestClusterHandle {
        guard !self.isClosed else { throw ClusterError("the demo was interrupted", hint: "") }
        let text = Array(self.demo.topology.utf8)
        let topology: Topology
        do {
            topology = try Topology(yaml: text, path: self.directory.topology)
            try Files.write(text, to: self.directory.topology)
        } catch {
            throw ClusterError("cannot create a cluster: \(error)", hint: "")
        }
        self.isStarting = true
        defer { self.isStarting = false }
        let cluster = try await TestClusterHandle.start(
            topology,
            in: self.directory,
            isRecorded: false,
            on: self.loop
        )
        self.cluster = cluster
        return cluster
    }

    /// Stops the cluster, deletes its files and restores the terminal.
    func close() async {
        (self.isClosed, self.runningStep) = (true, nil)
        self.screen.close()
        while self.isStarting { await self.loop.sleep(milliseconds: 20) }
        await self.cluster?.stop()
        try? Files.remove(self.directory.path)
        self.pacer.restoreTerminal()
    }
}
