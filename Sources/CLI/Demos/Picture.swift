public import CommandKit

/// Two regions side by side with the line between them, as text of 76 columns.
///
/// ```
/// ╭─ us-east-1 · Virginia ───────╮            ╭─ eu-west-1 · Ireland ────────╮
/// │ visitors  10                 │ 10 wait ▶  │ visitors   7                 │
/// │ counted   10                 ├─── cut ────┤ counted    7                 │
/// ╰──────────────────────────────╯  ◀ 7 wait  ╰──────────────────────────────╯
/// ```
///
/// Colours only repeat what the words say.
public struct Picture: Equatable, Sendable {
    /// What is special about a value.
    public enum Remark: Equatable, Sendable {
        case plain(String), good(String), bad(String)

        fileprivate var text: String {
            switch self {
            case .plain(let text), .good(let text), .bad(let text): text
            }
        }

        fileprivate func styled(_ text: String, _ style: TextStyle) -> String {
            switch self {
            case .plain: style.dim(text)
            case .good: style.green(text)
            case .bad: style.red(text)
            }
        }
    }

    public struct Row: Equatable, Sendable {
        public var label: String
        /// Nil when nobody answered.
        public var value: Int?
        public var remark: Remark?

        public init(_ label: String, _ value: Int?, _ remark: Remark? = nil) {
            self.label = label
            self.value = value
            self.remark = remark
        }

        fileprivate var valueText: String { self.value.map { "\($0)" } ?? "–" }
    }

    public struct Region: Equatable, Sendable {
        /// `us-east-1`.
        public var id: String
        /// Where that is, as people say it.
        public var place: String
        public var rows: [Row]
        /// What is wrong with all of it: `silent`.
        public var trouble: String?

        public init(_ id: String, _ place: String, _ rows: [Row]) {
            self.id = id
            self.place = place
            self.rows = rows
        }

        fileprivate var name: String { "\(self.id) · \(self.place)" }
    }

    public struct Line: Equatable, Sendable {
        /// `cut` or `slow`; nil while it is as it should be.
        public var trouble: String?
        /// Changes that have not arrived on the other side.
        public var waitingRightward = 0
        public var waitingLeftward = 0
    }

    public var left: Region
    public var right: Region
    public var line = Line()

    static let panelWidth = 32
    static let lineWidth = 12
    static let width = 2 * panelWidth + lineWidth

    public init(_ left: Region, _ right: Region) {
        self.left = left
        self.right = right
    }

    public func lines(_ style: TextStyle) -> [String] {
        let height = max(self.left.rows.count, self.right.rows.count)
        let link = 1 + height / 2
        let (left, right) = (
            self.panel(self.left, height, joined: (link, "├", atEnd: true), style),
            self.panel(self.right, height, joined: (link, "┤", atEnd: false), style)
        )
        return left.indices.map { place in
            let between =
                switch place {
                case link: self.drawnLine(style)
                case link - 1: Self.centred(self.queue(self.line.waitingRightward, "", " ▶"))
                case link + 1: Self.centred(self.queue(self.line.waitingLeftward, "◀ ", ""))
                default: Self.centred("")
                }
            return left[place] + between + right[place]
        }
    }

    // MARK: Parts

    private func queue(_ count: Int, _ before: String, _ behind: String) -> String {
        count > 0 ? "\(before)\(count) queued\(behind)" : ""
    }

    private func drawnLine(_ style: TextStyle) -> String {
        guard let trouble = self.line.trouble else {
            return style.dim(String(repeating: "─", count: Self.lineWidth))
        }
        return style.red(Self.centred(" \(trouble) ", filling: "─"))
    }

    private static func centred(_ text: String, filling blank: Character = " ") -> String {
        let room = max(0, self.lineWidth - text.count)
        return String(repeating: blank, count: room / 2) + text
            + String(repeating: blank, count: room - room / 2)
    }

    private typealias Joint = (place: Int, sign: String, atEnd: Bool)

    private func panel(
        _ region: Region,
        _ height: Int,
        joined joint: Joint,
        _ style: TextStyle
    ) -> [String] {
        let fill = { String(repeating: "─", count: max(0, Self.panelWidth - $0)) }
        var lines = [
            style.dim("╭─ ") + style.bold(region.name)
                + style.dim(" " + fill(region.name.count + 5) + "╮")
        ]
        for place in 0..<height {
            let row = place < region.rows.count ? self.row(region.rows[place], style) : nil
            let isJoint = place + 1 == joint.place
            let start = isJoint && !joint.atEnd ? joint.sign : "│"
            let end = isJoint && joint.atEnd ? joint.sign : "│"
            let text = row ?? String(repeating: " ", count: Self.panelWidth - 4)
            lines.append(style.dim(start) + " " + text + " " + style.dim(end))
        }
        if let trouble = region.trouble {
            lines.append(
                style.dim("╰" + fill(trouble.count + 5) + " ") + style.red(trouble)
                    + style.dim(" ─╯")
            )
        } else {
            lines.append(style.dim("╰" + fill(2) + "╯"))
        }
        return lines
    }

    /// Labels and values stand beneath each other, in both regions alike.
    private func row(_ row: Row, _ style: TextStyle) -> String {
        let all = self.left.rows + self.right.rows
        let labels = all.map(\.label.count).max() ?? 0
        let values = all.map(\.valueText.count).max() ?? 0
        let label = row.label + String(repeating: " ", count: labels - row.label.count)
        let value = String(repeating: " ", count: values - row.valueText.count) + row.valueText
        let room = max(0, Self.panelWidth - 4 - labels - values - 4)
        let remark = String((row.remark?.text ?? "").prefix(room))
        return label + "  " + style.bold(value) + "  "
            + (row.remark?.styled(remark, style) ?? "")
            + String(repeating: " ", count: room - remark.count)
    }
}
