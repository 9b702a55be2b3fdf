import CommandKit
import Dashboard
import JSON

// Events, newest first. Conflicts come by the hundred: where there is room they have a list of
// their own, and elsewhere those in a row share a line.

extension TopScreen {
    private static let conflictsFrom = 16

    func drawEvents(in area: Area, _ frame: inout Frame) {
        guard !area.isEmpty else { return }
        let conflicts = self.timeline.events.filter { $0.kind == .conflict }
        guard area.rows.count >= Self.conflictsFrom, !conflicts.isEmpty else {
            return self.drawList("EVENTS", self.collapsedEvents(max: area.rows.count - 1), area, &frame)
        }
        let others = self.timeline.events.reversed().filter { $0.kind != .conflict }
        let half = area.rows.count / 2
        let first = min(others.count + 1, half)
        let top = Area(rows: area.rows.prefix(first), columns: area.columns)
        self.drawList("EVENTS", others.map { ($0, 0) }, top, &frame)
        let latest = conflicts.suffix(half).reversed().map { ($0, $0.count - 1) }
        self.drawList("CONFLICTS", latest, area.dropping(first + 1), &frame)
    }

    private typealias Line = (event: TimelineEvent, more: UInt64)

    /// Returns the latest events, collapsing consecutive conflicts into one line with a count.
    private func collapsedEvents(max: Int) -> [Line] {
        var lines: [Line] = []
        for event in self.timeline.events.reversed() {
            if event.kind == .conflict, lines.last?.event.kind == .conflict {
                lines[lines.count - 1].more += event.count
            } else if lines.count < max {
                lines.append((event, event.count - 1))
            } else {
                break
            }
        }
        return lines
    }

    private func drawList(_ title: String, _ lines: [Line], _ area: Area, _ frame: inout Frame) {
        let (head, start) = (area.rows.lowerBound, area.columns.lowerBound + 2)
        guard !area.isEmpty else { return }
        frame.put(lines.isEmpty ? "\(title)  none yet" : title, .dim, row: head, at: start)
        for (row, line) in zip(area.rows.dropFirst(), lines) {
            let behind = frame.put(self.timeOfDay(line.event.at), .dim, row: row, at: start) + 2
            let more = line.more == 0 ? "" : "  and \(TopNumberFormat.count(line.more)) more"
            let width = area.columns.upperBound - 1 - behind - more.count
            let text = line.event.text(width: width)
            let end = frame.put(text, line.event.kind.style, row: row, at: behind, width: width)
            frame.put(more, .dim, row: row, at: end)
        }
    }
}

extension TimelineEvent {
    /// Returns the event's text, adding a conflict's losing and winning values if they fit.
    fileprivate func text(width: Int) -> String {
        guard let lost = self.conflict["lost"]?.string, let won = self.conflict["won"]?.string
        else { return self.text }
        let full = "\(self.text): \(lost) lost to \(won)"
        return CellText.columns(of: full) <= width ? full : self.text
    }
}

extension TimelineEvent.Kind {
    fileprivate var style: ScreenStyle {
        if self == .fault { return .bad }
        if self == .heal { return .good }
        return [.conflict, .gateway, .node, .trigger, .cache].contains(self) ? .warning : .plain
    }
}
