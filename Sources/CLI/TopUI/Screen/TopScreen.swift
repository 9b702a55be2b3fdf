import CommandKit
public import Dashboard

/// What is seen at one moment: a film, what is selected, and what was asked for.
///
/// A pure value, so that a test can hold a whole screen against a text.
public struct TopScreen: Sendable {
    /// Whether the cluster tells what there is to see.
    public enum Contact: Equatable, Sendable {
        case live
        /// Nothing has come since the film's newest moment.
        case silent
        /// Its supervisor has ended.
        case ended
    }

    public enum Page: Equatable, Sendable { case cluster, help }

    public var film: FilmCopy
    public var size: ScreenSize
    public var selection = Selection.region(0)
    /// On the film's clock, in microseconds.
    public var now: UInt64
    public var contact = Contact.live
    public var page = Page.cluster
    /// What was asked for last.
    public var deed: Deed?
    public var charset = Charset.unicode
    /// Seconds east of Greenwich; nil for where this process is.
    public var timeZone: Int?
    /// Without keys: on paper, or for programs.
    var isStill = false

    public init(film: FilmCopy, size: ScreenSize, now: UInt64) {
        self.film = film
        self.size = size
        self.now = now
    }

    static let sizeMin = ScreenSize(columns: 80, rows: 24)
    var isLargeEnough: Bool {
        self.size.columns >= Self.sizeMin.columns && self.size.rows >= Self.sizeMin.rows
    }
    /// From here on what happened stands beside how it is.
    static let columnsWide = 150

    /// As high as all that is to be told.
    public static func still(_ film: FilmCopy, columns: Int, charset: Charset) -> TopScreen {
        let lists = [
            film.regions.count, film.ways.count, film.inForce.reduce(0) { $0 + $1.proof.count + 1 },
        ]
        let caches = film.last?.caches.count ?? 0
        let rows =
            (caches > 0 ? 4 + caches : 3) + lists.reduce(0) { $0 + $1 + 2 }
            + (film.last?.standingLines ?? 0) + min(film.events.count, 10) + 2
        var screen = TopScreen(
            film: film,
            size: ScreenSize(columns: columns, rows: max(rows, Self.sizeMin.rows)),
            now: film.last?.at ?? 0
        )
        screen.charset = charset
        screen.isStill = true
        return screen
    }

    public var frame: Frame {
        var frame = Frame(self.size, self.charset)
        guard self.isLargeEnough else {
            self.drawTooSmall(&frame)
            return frame
        }
        self.drawTitle(&frame)
        guard self.page == .cluster else {
            self.drawHelp(&frame)
            return frame
        }
        self.drawState(&frame)
        let layout = Layout(self, rows: self.bodyRows)
        self.drawRegions(in: layout.regions, &frame)
        self.drawCaches(in: layout.caches, &frame)
        self.drawStandings(in: layout.standings, &frame)
        self.drawWays(in: layout.ways, &frame)
        self.drawChart(in: layout.chart, &frame)
        let rest = self.drawFaults(in: layout.rest, &frame)
        self.drawEvents(in: rest, &frame)
        if self.contact != .live {
            // It may be otherwise by now.
            for row in self.bodyRows {
                frame.restyle(row: row, 0..<self.size.columns) { $0 = .dim }
            }
        }
        if !self.isStill { self.drawFoot(&frame) }
        return frame
    }

    /// Between head and foot.
    var bodyRows: Range<Int> { 3..<max(self.size.rows, Self.sizeMin.rows) - (self.isStill ? 0 : 2) }

    private func drawTooSmall(_ frame: inout Frame) {
        let (min, size) = (Self.sizeMin, self.size)
        let lines = [
            "atoll top needs \(min.columns) × \(min.rows).",
            "This is \(size.columns) × \(size.rows).",
            "q quits",
        ]
        for (row, line) in lines.enumerated() { frame.put(line, row: row, at: 0) }
    }

    // MARK: The head

    private func drawTitle(_ frame: inout Frame) {
        let right = self.size.columns - 1
        var end = frame.put(self.film.title, .bold, row: 0, at: 1)
        if let moment = self.film.last {
            end = frame.put("up \(TopFigures.span(self.now))", .dim, row: 0, at: end + 3)
            let count = moment.conflicts.map(TopFigures.count) ?? "–"
            let look: Look = (moment.conflicts ?? 0) > 0 ? .warning : .dim
            let noun = moment.conflicts == 1 ? "conflict" : "conflicts"
            end = frame.put("\(count) \(noun)", look, row: 0, at: end + 3)
        }
        let keys = self.isStill ? "" : self.page == .help ? "Esc back" : "? help   q quit"
        let text = [self.clock(self.now), keys].filter { !$0.isEmpty }.joined(separator: "   ")
        frame.put(text, .dim, row: 0, at: end + 3, width: right - end - 3, .right)
    }

    /// The sentence has two lines, so that nothing below moves.
    private func drawState(_ frame: inout Frame) {
        let (text, look) = self.state
        let width = self.size.columns - 2
        for (index, line) in CellText.broken(text, at: width, lines: 2).enumerated() {
            frame.put(line, look, row: 1 + index, at: 1, width: width)
        }
    }

    private var state: (String, Look) {
        guard let last = self.film.last,
            let sentence = StateSentence(self.film, now: self.now)
        else { return ("Waiting for data from the cluster.", .warning) }
        let ago = TopFigures.span(self.now - min(last.at, self.now))
        switch self.contact {
        case .live:
            return (sentence.text, sentence.look)
        case .silent:
            let text =
                "No response from the cluster since \(self.clock(last.at)) (\(ago) ago). Showing "
                + "its last known state."
            return (text, Look(tone: .bad, isBold: true))
        case .ended:
            let text =
                "The cluster has stopped. Showing its state at \(self.clock(last.at)). "
                + (self.isStill ? "" : "Press q to quit, or wait for it to restart.")
            return (text, Look(tone: .bad, isBold: true))
        }
    }

    /// `14:03:12`, of a time of the film.
    func clock(_ time: UInt64) -> String {
        guard let began = self.film.beganAtMilliseconds else { return TopFigures.span(time) }
        return TopClock.text(milliseconds: began + time / 1_000, timeZone: self.timeZone)
    }
}
