import DataModel

/// Writes an attribute value for people, as in `{id: "a", total: 5}`.
///
/// Long strings are cut, so that the attributes after them still fit. The text stops growing soon
/// after ``RecordedCall/expressionBytesMax``.
enum ValueText {
    private static let stringBytesMax = 80

    static func text(of value: AttributeValue) -> [UInt8] {
        var text: [UInt8] = []
        self.append(value, to: &text)
        return text
    }

    private static func append(_ value: AttributeValue, to text: inout [UInt8]) {
        switch value {
        case .null: text += "null".utf8
        case .bool(let flag): text += "\(flag)".utf8
        case .number(let number): text += number.text
        case .binary(let bytes): text += "(\(bytes.count) bytes)".utf8
        case .string(let bytes):
            text += "\"\(RecordedWriteDetails.truncated(bytes, max: self.stringBytesMax))\"".utf8
        case .list(let values): self.append(values, ("[", "]"), to: &text, self.append)
        case .stringSet(let set):
            self.append(set, ("<<", ">>"), to: &text) { self.append(.string($0), to: &$1) }
        case .numberSet(let set):
            self.append(set, ("<<", ">>"), to: &text) { self.append(.number($0), to: &$1) }
        case .binarySet(let set):
            self.append(set, ("<<", ">>"), to: &text) { self.append(.binary($0), to: &$1) }
        case .map(let map):
            self.append(map.entries, ("{", "}"), to: &text) { entry, text in
                text += "\(RecordedWriteDetails.truncated(entry.name, max: self.stringBytesMax)): ".utf8
                self.append(entry.value, to: &text)
            }
        }
    }

    private static func append<Element>(
        _ elements: [Element],
        _ brackets: (open: String, close: String),
        to text: inout [UInt8],
        _ appendElement: (Element, inout [UInt8]) -> Void
    ) {
        text += brackets.open.utf8
        for (index, element) in elements.enumerated() {
            guard text.count <= RecordedWriteDetails.expressionBytesMax else { return }
            if index > 0 { text += ", ".utf8 }
            appendElement(element, &text)
        }
        text += brackets.close.utf8
    }
}
