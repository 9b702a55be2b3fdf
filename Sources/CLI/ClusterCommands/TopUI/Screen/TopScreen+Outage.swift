import ClusterReports
import CommandKit
import ControlAPI
import Dashboard

// The result of the current or latest outage.

extension TopScreen {
    /// The rows that remain for a heading and one fault, or else for the latest event.
    private var rowsBelowOutageMin: Int { self.timeline.activeFaults.isEmpty ? 3 : 2 }

    /// Returns the view of the outage for an area with that many columns, if there is an outage.
    static func makeOutageView(_ timeline: DashboardViewerTimeline, columns: Int, charset: Charset)
        -> OutageView?
    {
        // ASCII needs two characters for each arrow and each sign of a bound.
        let width = columns - (charset == .ascii ? 7 : 3)
        return timeline.last?.outage.map {
            OutageView($0, TextStyle(isColored: false, width: width))
        }
    }

    /// Draws the outage, and returns the area left for faults and events.
    func drawOutage(in area: ScreenArea, _ frame: inout ScreenBuffer) -> ScreenArea {
        guard
            let view = Self.makeOutageView(
                self.timeline,
                columns: area.width,
                charset: self.charset
            )
        else { return area }
        let lines = view.lines(fitting: area.rows.count - self.rowsBelowOutageMin)
        let heading: ScreenStyle = self.timeline.last?.outage?.state == .final ? .bold : .warning
        for (row, line) in zip(area.rows, lines) {
            let style = row == area.rows.lowerBound ? heading : .plain
            frame.draw(
                line,
                style,
                row: row,
                at: area.columns.lowerBound + 2,
                width: area.width - 3
            )
        }
        let hasSpacer = area.rows.count - lines.count > self.rowsBelowOutageMin + 2
        return area.droppingTopRows(lines.count + (hasSpacer ? 1 : 0))
    }
}
