import CommandKit
import DemoScripts
import Demos
import EventLoop
import LabKit
import UserText

/// Shows the slides of a demo in the terminal, while the demo runs ahead at its own pace.
@MainLoop final class SlideShow {
    private let script: DemoScript
    private let stage: DemoStage
    private var slides: [Slide] = []
    /// Nil until the demo has ended.
    private var outcome: Result<Void, ClusterError>?
    /// The items that were printed last, and the table of the previous slide.
    private var printedTable: [[String]] = []
    private var printedRows: [[String]] = []

    private var screen: DemoScreen { self.stage.screen }

    /// Starts the demo.
    init(_ script: DemoScript, on stage: DemoStage) {
        (self.script, self.stage) = (script, stage)
        MainLoop.startTask {
            do throws(ClusterError) {
                try await self.makePlayer().play { self.slides.append($0) }
                await stage.cluster.close()
                self.outcome = .success(())
            } catch {
                self.outcome = .failure(error)
            }
        }
    }

    private func makePlayer() async throws(ClusterError) -> ScriptPlayer {
        guard !self.script.isSimulated else { return ScriptPlayer(simulating: self.script) }
        let cluster = try await self.stage.cluster.start(topology: self.script.topology)
        return ScriptPlayer(
            self.script,
            controlPort: cluster.state.controlPort,
            on: self.stage.loop
        )
    }

    /// Returns a slide once its step has run, or throws if the demo fails before that.
    private func waitForSlide(_ index: Int) async throws(ClusterError) -> Slide {
        if index >= self.slides.count {
            self.screen.prompt(index == 0 ? "starting a cluster on this machine …" : "running …")
        }
        defer { self.screen.removePrompt() }
        while index >= self.slides.count {
            try self.outcome?.get()
            await self.stage.loop.sleep(milliseconds: 10)
        }
        return self.slides[index]
    }

    func waitForSlides() async throws(ClusterError) -> [Slide] {
        while self.outcome == nil { await self.stage.loop.sleep(milliseconds: 10) }
        try self.outcome?.get()
        return self.slides
    }

    /// Returns the slides that have been made, which are all unless the user has quit.
    func present() async throws(ClusterError) -> [Slide] {
        guard self.stage.pacer.isAutomatic else { return try await self.presentByKey() }
        var narration = ""
        for index in 0..<self.script.stepCount {
            let slide = try await self.waitForSlide(index)
            if index == 0 { self.printTitle() }
            self.print(slide, isNarrationNew: slide.text != narration)
            let text = slide.text != narration ? [slide.text] : slide.log + [slide.result]
            await self.stage.pacer.pauseForReading(text.joined(separator: " "))
            narration = slide.text
        }
        return try await self.waitForSlides()
    }

    private func presentByKey() async throws(ClusterError) -> [Slide] {
        var index = 0
        while index < self.script.stepCount {
            let slide = try await self.waitForSlide(index)
            self.screen.clear()
            self.printTitle()
            (self.printedRows, self.printedTable) = ([], [])
            self.print(slide, isNarrationNew: true)
            self.screen.prompt(
                "step \(index + 1) of \(self.script.stepCount) · → next · ← back · q quit"
            )
            let direction = await self.stage.pacer.readDirection()
            self.screen.removePrompt()
            guard let direction else { break }
            index = max(0, index + direction)
        }
        return self.slides
    }

    private func printTitle() {
        self.screen.printTitle(Self.escape(self.script.title))
        if self.script.isSimulated { self.screen.printParagraph("This demo plays in simulation.") }
    }

    /// Prints the parts of a slide that are not on the screen yet.
    private func print(_ slide: Slide, isNarrationNew: Bool) {
        if isNarrationNew { self.screen.printNarration(Self.escape(slide.text)) }
        for line in slide.log { self.screen.printParagraph(Self.escape(line)) }
        if let headings = slide.table.first, slide.table != self.printedTable || !isNarrationNew {
            self.printTable(headings, Array(slide.table.dropFirst()))
        } else if !slide.rows.isEmpty, slide.rows != self.printedRows {
            let columns = slide.rows.map { $0.isEmpty ? ["no items"] : $0 }
            let rows = (0..<(columns.map(\.count).max() ?? 0)).map { row in
                columns.map { ($0.dropFirst(row).first ?? "") + "  " }
            }
            self.printTable(self.script.regions, rows)
            self.printedRows = slide.rows
        }
        self.printedTable = slide.table
        self.screen.printParagraph(Self.escape(slide.result))
    }

    private func printTable(_ headings: [String], _ rows: [[String]]) {
        var table = ReportTable(indent: 2)
        table.addRow(headings.map { .dim(Self.escape($0)) })
        for row in rows { table.addRow(row.map { .plain(Self.escape($0)) }) }
        self.screen.printTable(table)
    }

    nonisolated static func escape(_ text: String) -> String {
        TextEscaper.escapeForTerminal(
            text.split(whereSeparator: \.isNewline).joined(separator: " "),
            max: 2_000
        )
    }
}
