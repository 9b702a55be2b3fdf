import Primitives

/// Draws messages as plain text, with a column for each node and time running downwards.
///
/// Heartbeats and empty turns are omitted, which leaves the events that may have caused a failure.
public struct SpaceTimeDiagram {
    private let names: [String]
    private let rowsMax: Int
    private var lines: [TraceLine] = []

    /// Creates a diagram of the last `rowsMax` events, with `names` indexed by node number.
    public init(names: [String], rowsMax: Int = 150) {
        self.names = names
        self.rowsMax = rowsMax
    }

    public mutating func addTraceLine(_ line: TraceLine) {
        guard Self.shouldDraw(line) else { return }
        self.lines.append(line)
        if self.lines.count > 4 * self.rowsMax { self.lines.removeFirst(2 * self.rowsMax) }
    }

    private static func shouldDraw(_ line: TraceLine) -> Bool {
        switch line.kind {
        case .tick, .turn, .dialled, .connected: false
        case .broken, .started, .killed, .asked, .answered, .fault, .heal: true
        case .message: !line.text.hasPrefix("heartbeat")
        }
    }

    public func rendered() -> [String] {
        let shown = self.lines.suffix(self.rowsMax)
        var used: [Int] = []
        for line in shown where line.kind != .asked && line.kind != .answered {
            for node in [line.node, line.peer ?? line.node] where !used.contains(node) {
                used.append(node)
            }
        }
        used.sort()
        var rows = [TraceLine.padRight("     seconds", to: 14) + self.renderHeader(nodes: used)]
        for line in shown { rows.append(self.renderRow(line, nodes: used)) }
        return rows
    }

    private static let width = 8

    private func renderHeader(nodes used: [Int]) -> String {
        used.map { TraceLine.padRight(self.shortNodeName($0), to: Self.width) }.joined() + " "
            + used.map { "\(self.shortNodeName($0)) = \(self.names[$0])" }.joined(separator: ", ")
    }

    private func shortNodeName(_ node: Int) -> String { "n\(node)" }

    private func renderRow(_ line: TraceLine, nodes used: [Int]) -> String {
        let time = TraceLine.formatSeconds(line.at.since(SimulatedCluster.start))
        var cells = used.map { _ in Array("|" + String(repeating: " ", count: Self.width - 1)) }
        let from = used.firstIndex(of: line.node)
        if line.kind == .message, let from, let peer = line.peer,
            let to = used.firstIndex(of: peer)
        {
            self.drawArrow(from: from, to: to, in: &cells)
        } else if line.kind != .asked, line.kind != .answered, line.kind != .fault,
            line.kind != .heal, let from
        {
            cells[from][0] = line.kind == .killed ? "X" : line.kind == .started ? "S" : "*"
        }
        var text = line.text
        switch line.kind {
        case .asked: text = "request " + text
        case .answered: text = "response " + text
        case .fault: text = "FAULT " + text
        case .heal: text = "heal " + text
        case .broken: text = "stream to \(line.peer.map { self.shortNodeName($0) } ?? "?") broken"
        case .started: text = "starts"
        case .killed: text = "dies"
        case .message, .tick, .turn, .dialled, .connected: break
        }
        return time + "  " + cells.map { String($0) }.joined() + " " + text
    }

    /// An arrow from one column to another.
    private func drawArrow(from: Int, to: Int, in cells: inout [[Character]]) {
        let low = min(from, to)
        let high = max(from, to)
        for column in low..<high {
            for offset in 0..<Self.width where column > low || offset > 0 {
                cells[column][offset] = "-"
            }
        }
        cells[from][0] = "o"
        if from < to {
            cells[to - 1][Self.width - 1] = ">"
        } else {
            cells[to][0] = "|"
            cells[to][1] = "<"
        }
    }
}
