import Dashboard

// The global endpoint and strong tables, a line each: where it leads, or who leads it; then the
// regions with which something is the matter. The hosts have a line, too.

extension TopScreen {
    private typealias Words = (text: String, look: Look)

    func drawStandings(in area: Area, _ frame: inout Frame) {
        guard let moment = self.film.last else { return }
        var lines = moment.route.map { [self.line(of: $0)] } ?? []
        lines += moment.strong.map(self.line)
        if moment.strongUnshown > 0 {
            lines.append([("STRONG", .dim), ("\(moment.strongUnshown) more: atoll status", .dim)])
        }
        if let clocks = moment.clocks { lines.append(self.line(of: clocks)) }
        let (start, end) = (Grid(self.film, area).name, area.columns.upperBound)
        for (row, line) in zip(area.rows, lines) {
            var column = start
            for (text, look) in line where column < end {
                column = frame.put(text, look, row: row, at: column, width: end - column) + 2
            }
        }
    }

    private func line(of route: Moment.Route) -> [Words] {
        let head: [Words] = [("GLOBAL", .dim), (route.policy, .plain)]
        guard let targets = route.targets else { return head + [("unknown", .dim)] }
        let troubles = zip(self.film.regions, route.regions).compactMap { region, told -> Words? in
            let health = told?.health ?? "unknown"
            let words = (health == "healthy" ? [] : [health]) + (told?.off.map { [$0] } ?? [])
            guard !words.isEmpty else { return nil }
            let look: Look = health == "unhealthy" || health == "recovering" ? .bad : .warning
            return ("\(region.name) \(words.joined(separator: ", "))", look)
        }
        let target: Words =
            targets.isEmpty ? ("no address", .bad) : ("routes to \(self.names(targets))", .plain)
        return head + [target] + (troubles.isEmpty ? [("all healthy and on", .dim)] : troubles)
    }

    private func line(of strong: Moment.Strong) -> [Words] {
        let leaders = strong.voters.filter { $0.leads ?? 0 > 0 }.map(\.region)
        let troubles = strong.voters.filter { $0.state != "level" }.map { voter -> Words in
            let look: Look = voter.isWell ? .good : voter.lacksQuorum ? .bad : .warning
            return ("\(self.film.regions[voter.region].name) \(voter.state)", look)
        }
        // A name may have 255 letters.
        let name = strong.table.count > 20 ? strong.table.prefix(19) + "…" : strong.table
        var line: [Words] = [("STRONG", .dim), (name, .plain)]
        if !leaders.isEmpty { line.append(("led by \(self.names(leaders))", .plain)) }
        return line + (troubles.isEmpty ? [("all caught up", .dim)] : troubles)
    }

    /// Names the host whose time of day is furthest off.
    private func line(of clocks: Moment.Clocks) -> [Words] {
        let known = zip(self.film.hosts, clocks.hosts).compactMap { host, offset in
            offset.map { (host: host, offset: $0) }
        }
        let off = known.filter(\.offset.isCertain)
        var line: [Words] = [("HOSTS", .dim), ("wall clock", .dim)]
        if let (host, offset) = off.max(by: { abs($0.offset.ahead) < abs($1.offset.ahead) }) {
            line.append(("\(TopFigures.offset(offset)) on \(host)", .warning))
            if off.count > 1 { line.append(("\(off.count - 1) more skewed", .warning)) }
        } else if let most = known.map({ abs($0.offset.ahead) + $0.offset.error }).max() {
            line.append((TopFigures.offset(.init(ahead: 0, error: most)), .dim))
        }
        let unknown = clocks.hosts.count - known.count
        return line + (unknown > 0 ? [("\(unknown) unknown", .dim)] : [])
    }

    private func names(_ regions: [Int]) -> String {
        regions.count > 2
            ? "\(regions.count) regions"
            : regions.map { self.film.regions[$0].name }.joined(separator: ", ")
    }
}

extension Moment {
    var standingLines: Int {
        (self.route == nil ? 0 : 1) + self.strong.count + (self.strongUnshown > 0 ? 1 : 0)
            + (self.clocks == nil ? 0 : 1)
    }
}
