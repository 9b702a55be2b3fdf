import Dashboard

// The lag of one way, large, where there is room: of the one that is selected, or the latest.

extension TopScreen {
    /// A heading, a line for each height, and the time.
    static let chartHeight = 10

    func drawChart(in area: Area, _ frame: inout Frame) {
        guard !area.isEmpty, let way = self.chartedWay else { return }
        let (head, start) = (area.rows.lowerBound, area.columns.lowerBound + 2)
        let (from, to) = self.film.ways[way]
        let names = [from, to].map { self.film.regions[$0].name }.joined(separator: " → ")
        var column = frame.put("LAG  ", .dim, row: head, at: start)
        column = frame.put(names, row: head, at: column)
        let why = self.selection == .way(way) ? "" : ", highest lag"
        frame.put(why, .dim, row: head, at: column)

        let left = start + 8
        let width = min(LagHistory.barsMax, area.columns.upperBound - 1 - left)
        let bars = LagHistory.bars(of: way, in: self.film, width: width)
        for (height, from) in ([0] + LagHistory.steps).enumerated() {
            let row = head + 8 - height
            let label = from == 0 ? "" : TopFigures.lag(from).replacing(".0", with: "")
            frame.put(label, .dim, row: row, at: start, width: 6, .right)
            frame.put("│", .dim, row: row, at: left - 1)
            for (place, bar) in bars.enumerated() {
                guard case .height(let reached, let link) = bar, reached >= height else { continue }
                let look = link == .open ? .good : link.look
                frame.put(self.charset.bars[7], look, row: row, at: left + place)
            }
        }
        let last = self.film.last?.at ?? 0
        let span = UInt64(width) * LagHistory.step(width: width) * 1_000_000
        let end = head + Self.chartHeight - 1
        if last > span { frame.put(self.clock(last - span), .dim, row: end, at: left) }
        frame.put(self.clock(last), .dim, row: end, at: left + width - 8, width: 8, .right)
    }

    private var chartedWay: Int? {
        if case .way(let way) = self.selection { return way }
        guard let moment = self.film.last else { return nil }
        let heights = moment.ways.map { LagHistory.height(of: $0.lagKnown.number ?? 0) }
        // By steps, so that it does not change between two that are alike.
        return heights.max().flatMap { heights.firstIndex(of: $0) }
    }
}
