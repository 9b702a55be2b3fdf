import CommandKit
import DemoCatalog
import Demos
import EventLoop
import Experiments
import JSON
import TemporaryClusters
import VerdictViews

/// Plays one demo in the terminal, on a temporary cluster.
@MainLoop final class DemoPlayer {
    private static let redrawMilliseconds: UInt64 = 200

    private let demo: Demo
    private let screen: DemoScreen
    private let pacer: DemoPauseController
    private let cluster: DemoCluster
    private let loop: EventLoop
    /// The number of the step whose actions are running.
    private var runningStep: Int?

    init(
        _ demo: Demo,
        screen: DemoScreen,
        pacer: DemoPauseController,
        cluster: DemoCluster,
        on loop: EventLoop
    ) {
        self.demo = demo
        self.screen = screen
        self.pacer = pacer
        self.cluster = cluster
        self.loop = loop
    }

    func play() async throws(ClusterError) {
        self.screen.printTitle(self.demo.textField(named: "title"))
        self.screen.printParagraph(self.demo.textField(named: "summary"))
        self.screen.prompt("starting a cluster on this machine …")
        let cluster = try await self.cluster.start(for: self.demo)
        let session = DemoSession(
            self.demo,
            table: Demo.table,
            regions: self.demo.regions,
            port: cluster.state.controlPort,
            on: self.loop
        )
        for action in self.demo.file.arrayMember("setup") { _ = try await session.perform(action) }
        self.screen.removePrompt()
        let nodes = DisplayFormat.pluralize(cluster.state.nodes.count, "node")
        self.screen.printNote("This demo runs on a real cluster of \(nodes) on this machine.")
        let view = DemoClusterView(cluster: cluster, session: session, style: self.screen.style)
        self.screen.drawFinalDiagram(await view.renderLines())
        for (number, step) in zip(1..., self.demo.file.arrayMember("steps")) {
            try await self.playStep(step, number: number, view: view)
        }
        if let name = self.demo.file["comparison"]?.string {
            try await self.runComparison(named: name)
        }
        self.screen.printSuggestedCommands(
            self.demo.next.map { ("atoll " + $0.command, $0.purpose) }
        )
    }

    private func playStep(_ step: JSONValue, number: Int, view: DemoClusterView)
        async throws(ClusterError)
    {
        let text = view.session.expandText(step["text"])
        self.screen.printStep(number, text: text)
        await self.pacer.waitForStep(text, on: self.screen)
        self.runningStep = number
        if self.screen.isLive { MainLoop.startTask { await self.redraw(view, during: number) } }
        for action in step.arrayMember("run") {
            for line in try await view.session.perform(action) { self.screen.printNote(line) }
        }
        self.runningStep = nil
        self.screen.drawFinalDiagram(
            await view.renderLines(annotation: view.session.mark(of: step))
        )
        let result = view.session.expandText(step["result"])
        self.screen.printParagraph(result)
        await self.pacer.pauseForReading(result)
    }

    private func redraw(_ view: DemoClusterView, during step: Int) async {
        while self.runningStep == step {
            let lines = await view.renderLines()
            if self.runningStep == step { self.screen.drawDiagram(lines) }
            await self.loop.sleep(milliseconds: Self.redrawMilliseconds)
        }
    }

    /// Runs an experiment in both consistency modes, and saves its report with the user's runs.
    private func runComparison(named name: String) async throws(ClusterError) {
        self.screen.printLines(["", "Now compare both modes under load: atoll run \(name)", ""])
        self.screen.prompt("running on this machine, for about 30 s …")
        let report = try await self.cluster.runExperiment(named: name)
        let saved = try RunDirectory.createNext(name)
        try ReportFiles.write(report, to: saved)
        let table = ModeComparisonView.render(report, style: self.screen.style)
        self.screen.removePrompt()
        self.screen.printLines(table.split(separator: "\n").map(String.init))
        self.screen.printLines(["", "Comparison report: \(saved.page)"])
    }

    /// Stops the cluster and the experiment, deletes their files and restores the terminal.
    func close() async {
        self.runningStep = nil
        self.screen.close()
        await self.cluster.close()
        self.pacer.restoreTerminal()
    }
}
