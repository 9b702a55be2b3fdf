import Dashboard

// A large lag chart of the selected or the slowest link, drawn if there is room.

extension TopScreen {
    /// A heading, a line for each height, and the time.
    static let chartHeight = 10

    func drawChart(in area: Area, _ frame: inout Frame) {
        guard !area.isEmpty, let linkIndex = self.chartedLink else { return }
        let (head, start) = (area.rows.lowerBound, area.columns.lowerBound + 2)
        let (from, to) = self.timeline.links[linkIndex]
        let names = [from, to].map { self.timeline.regions[$0].name }.joined(separator: " → ")
        var column = frame.put("LAG  ", .dim, row: head, at: start)
        column = frame.put(names, row: head, at: column)
        let why = self.selection == .link(linkIndex) ? "" : ", highest lag"
        frame.put(why, .dim, row: head, at: column)

        let left = start + 8
        let width = min(LagHistory.barsMax, area.columns.upperBound - 1 - left)
        let bars = LagHistory.bars(of: linkIndex, in: self.timeline, width: width)
        for (height, from) in ([0] + LagHistory.steps).enumerated() {
            let row = head + 8 - height
            let label = from == 0 ? "" : TopNumberFormat.lag(from).replacing(".0", with: "")
            frame.put(label, .dim, row: row, at: start, width: 6, .right)
            frame.put("│", .dim, row: row, at: left - 1)
            for (offset, bar) in bars.enumerated() {
                guard case .height(let reached, let link) = bar, reached >= height else { continue }
                let style = link == .open ? .good : link.style
                frame.put(self.charset.bars[7], style, row: row, at: left + offset)
            }
        }
        let last = self.timeline.last?.at ?? 0
        let span = UInt64(width) * LagHistory.secondsPerBar(width: width) * 1_000_000
        let end = head + Self.chartHeight - 1
        if last > span { frame.put(self.timeOfDay(last - span), .dim, row: end, at: left) }
        frame.put(self.timeOfDay(last), .dim, row: end, at: left + width - 8, width: 8, .right)
    }

    private var chartedLink: Int? {
        if case .link(let linkIndex) = self.selection { return linkIndex }
        guard let sample = self.timeline.last else { return nil }
        let heights = sample.links.map { LagHistory.height(of: $0.effectiveLag.number ?? 0) }
        // Compare bar heights, so that the chart does not flip between similar links.
        return heights.max().flatMap { heights.firstIndex(of: $0) }
    }
}
