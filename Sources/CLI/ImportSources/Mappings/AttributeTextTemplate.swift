import DataModel

/// A text that is made of a row's columns, such as `orders#{id:10}`.
///
/// `{name:10}` puts zeros before a whole number, so that texts sort as the numbers do. `{@row}`
/// counts a table's rows from 1. `{{` is a brace.
struct AttributeTextTemplate: Equatable, Sendable {
    enum Part: Equatable, Sendable {
        case text(String)
        case column(String, width: Int)
    }

    static let rowNumber = "@row"
    private static let widthMax = 40

    var parts: [Part]

    var columns: [String] {
        self.parts.compactMap { if case .column(let name, _) = $0 { name } else { nil } }
    }

    /// The template in a mapping's notation.
    var text: String {
        self.parts.map { part in
            switch part {
            case .text(let text): text.unicodeScalars.map { $0 == "{" ? "{{" : String($0) }.joined()
            case .column(let name, let width):
                width > 0 || name.unicodeScalars.contains(":") ? "{\(name):\(width)}" : "{\(name)}"
            }
        }.joined()
    }

    /// Expands the template; nil if the row lacks a column, which keeps the item out of that index.
    func expand(with cells: SourceRow.Cells, rowNumber: Int) -> [UInt8]? {
        var bytes: [UInt8] = []
        for part in self.parts {
            switch part {
            case .text(let text): bytes += text.utf8
            case .column(let name, let width):
                guard let text = Self.columnText(name, in: cells, rowNumber: rowNumber) else {
                    return nil
                }
                if text.count < width, text.allSatisfy(\.isDigit) {
                    bytes += repeatElement(UInt8(ascii: "0"), count: width - text.count)
                }
                bytes += text
            }
        }
        return bytes
    }

    /// Returns the padded columns whose values are not digits that fit their width.
    func unsortableColumns(in cells: SourceRow.Cells, rowNumber: Int) -> [(
        name: String, width: Int
    )] {
        self.parts.compactMap { part in
            guard case .column(let name, let width) = part, width > 0,
                let text = Self.columnText(name, in: cells, rowNumber: rowNumber),
                text.count > width || !text.allSatisfy(\.isDigit)
            else { return nil }
            return (name, width)
        }
    }

    private static func columnText(_ name: String, in cells: SourceRow.Cells, rowNumber: Int)
        -> [UInt8]?
    {
        name == Self.rowNumber
            ? Array(String(rowNumber).utf8)
            : cells.first { $0.name == name }.flatMap { Self.scalarText(of: $0.value) }
    }

    /// Returns a scalar value as text, with binary values in hexadecimal.
    static func scalarText(of value: AttributeValue) -> [UInt8]? {
        switch value {
        case .string(let text): text
        case .number(let number): number.text
        case .bool(let value): Array(String(value).utf8)
        case .binary(let bytes):
            bytes.flatMap { [$0 >> 4, $0 & 15] }.map { $0 + ($0 < 10 ? 0x30 : 0x57) }
        case .null, .list, .map, .stringSet, .numberSet, .binarySet: nil
        }
    }
}

extension AttributeTextTemplate {
    /// Parses a template; nil if a brace is not closed.
    init?(_ text: String) {
        var (parts, rest) = ([Part](), text[...].unicodeScalars)
        while let open = rest.firstIndex(of: "{") {
            parts.append(.text(String(rest[..<open])))
            rest = rest[open...].dropFirst()
            if rest.first == "{" {
                parts.append(.text(String(rest.removeFirst())))
                continue
            }
            guard let close = rest.firstIndex(of: "}") else { return nil }
            let name = rest[..<close]
            if let colon = name.lastIndex(of: ":"),
                let width = Int(String(name[colon...].dropFirst()))
            {
                parts.append(.column(String(name[..<colon]), width: min(width, Self.widthMax)))
            } else {
                parts.append(.column(String(name), width: 0))
            }
            rest = rest[close...].dropFirst()
        }
        self.parts = (parts + [.text(String(rest))]).filter { $0 != .text("") }
    }
}
