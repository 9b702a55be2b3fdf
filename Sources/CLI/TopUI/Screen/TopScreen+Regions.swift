import Dashboard

// Regions: how each is, its nodes and what they lead, and what its clients meet.

extension TopScreen {
    func drawRegions(in area: Area, _ frame: inout Frame) {
        let grid = Grid(self.film, area)
        let head = area.rows.lowerBound
        frame.put("REGIONS", .dim, row: head, at: grid.name)
        frame.put("state", .dim, row: head, at: grid.state)
        frame.put(
            "nodes, partitions led",
            .dim,
            row: head,
            at: grid.nodes,
            width: grid.nodesWidth - 1
        )
        for (title, end) in zip(["reads/s", "writes", "errors", "waits"], grid.figures) {
            frame.put(title, .dim, row: head, at: end - 7, width: 7, .right)
        }
        if grid.hasTraffic {
            let title = "requests, last \(grid.span)"
            frame.put(title, .dim, row: head, at: grid.bars, width: grid.barCount)
        }
        let selected = self.selectedRegion
        let shown = Window(
            count: self.film.regions.count,
            height: area.rows.count - 1,
            keeping: selected ?? 0
        )
        for (row, region) in zip((head + 1)..., shown.range) {
            self.drawRegion(region, row, grid, &frame)
            if self.selection == .region(region) { self.mark(row, area, &frame) }
        }
    }

    private var selectedRegion: Int? {
        switch self.selection {
        case .region(let region): region
        case .node(let node): self.film.nodes[node].region
        case .way, .fault: nil
        }
    }

    /// Shows that this line is selected: by a sign, and by its look.
    func mark(_ row: Int, _ area: Area, _ frame: inout Frame) {
        guard !self.isStill else { return }
        frame.put("▸", .accent, row: row, at: area.columns.lowerBound)
        frame.restyle(row: row, area.columns) { $0.isBold = true }
    }

    private func drawRegion(_ region: Int, _ row: Int, _ grid: Grid, _ frame: inout Frame) {
        frame.put(self.film.regions[region].name, row: row, at: grid.name)
        let state = RegionState(of: region, in: self.film)
        frame.put(state.word, state.look, row: row, at: grid.state, width: 6)
        self.drawNodes(of: region, row, grid, &frame)
        guard let figures = self.film.last?.regions[region] else { return }
        let cells: [(UInt64?, Look)] = [
            (figures.reads, .plain), (figures.writes, .plain), (figures.errors, .bad),
            (figures.waiting, .warning),
        ]
        for ((figure, look), end) in zip(cells, grid.figures) {
            frame.put(
                figure.map(TopFigures.count) ?? "–",
                figure ?? 0 == 0 ? .dim : look,
                row: row,
                at: end - grid.figureWidth,
                width: grid.figureWidth,
                .right
            )
        }
        guard grid.hasTraffic else { return }
        let bars = TrafficHistory.bars(of: region, in: self.film, width: grid.barCount)
        for (place, height) in bars.enumerated() {
            guard let height else { continue }
            frame.put(self.charset.bars[height], .accent, row: row, at: grid.bars + place)
        }
    }

    // MARK: Nodes

    /// `a 4  b 3  c dead`; neighbours that are ill alike share the word.
    private func drawNodes(of region: Int, _ row: Int, _ grid: Grid, _ frame: inout Frame) {
        guard let moment = self.film.last else { return }
        let prefix = self.film.regions[region].name.count + 1
        let nodes = self.film.nodes(of: region)
        let end = grid.nodes + grid.nodesWidth
        var column = grid.nodes
        for (place, node) in nodes.enumerated() where column < end {
            let state = moment.nodes[node].state
            let name = String(self.film.nodes[node].name.dropFirst(prefix))
            let isSelected = self.selection == .node(node) && !self.isStill
            let look = Look(tone: .plain, isBold: isSelected, isReversed: isSelected)
            if isSelected { frame.put("▸", .accent, row: row, at: grid.name - 2) }
            column = frame.put(name, look, row: row, at: column, width: end - column) + 1
            let isShared =
                place + 1 < nodes.count && state != "ready"
                && moment.nodes[nodes[place + 1]].state == state
            guard !isShared, column < end else { continue }
            let text = state == "ready" ? moment.nodes[node].leads.map { "\($0)" } ?? "–" : state
            let width = state == "ready" ? max(2, text.count) : text.count
            frame.put(
                text,
                Self.look(ofNode: state),
                row: row,
                at: column,
                width: min(width, end - column)
            )
            column += width + 2
        }
    }

    private static func look(ofNode state: String) -> Look {
        switch state {
        case "ready": .dim
        case "starting", "frozen", "refilling", "stopping": .warning
        default: .bad
        }
    }
}
