/// Converts between storage key positions and their text form for a table or global index.
///
/// The text lists the partition key and optional sort keys, separated by `|`.
public struct KeyTextCodec: Equatable, Sendable {
    private let schema: KeySchema
    private let index: IndexDefinition?

    public init(_ schema: KeySchema, index: IndexDefinition? = nil) {
        self.schema = schema
        self.index = index
    }

    private var keys: IndexKeys { self.index?.keys ?? IndexKeys(self.schema) }

    /// A description of the accepted forms, such as `artist or artist|song`.
    public var form: String {
        let names = self.keys.attributes.map { String(decoding: $0.name, as: UTF8.self) }
        return (self.keys.partition.count...names.count)
            .map { names[..<$0].joined(separator: "|") }.joined(separator: " or ")
    }

    /// Parses key values into a key prefix, or only the token without a sort key; nil if invalid.
    public func parseKey(_ text: String) -> [UInt8]? {
        let parts = text.split(separator: "|", omittingEmptySubsequences: false)
        let count = self.keys.partition.count
        let values = zip(parts, self.keys.attributes).compactMap {
            Self.parseKeyValue($0, as: $1.type)
        }
        guard values.count == parts.count, values.count >= count else { return nil }
        let sort = Array(values[count...])
        let range = IndexKeyCondition(partition: Array(values[..<count]), equal: sort, last: .all)
        let bounds =
            self.index.map { try? $0.globalIndexKeyBounds(range) }
            ?? (try? KeyBounds(
                self.schema,
                partition: values[0],
                sort: sort.first.map { .equal($0) } ?? .all
            ))
        return bounds.map { sort.isEmpty ? Array($0.from.prefix(8)) : $0.from }
    }

    /// The values in the beginning of a storage key, as far as they can be read.
    public func formatKey(_ bytes: [UInt8]) -> String {
        guard bytes.count > ItemKey.bytesMin else { return "" }
        let end = min(bytes.count, ItemKey.bytesMin + (Int(bytes[8]) << 8 | Int(bytes[9])))
        var (partition, sort) = (bytes[ItemKey.bytesMin..<end], bytes[end...])
        let keys = self.keys
        var parts =
            keys.partition.count == 1
            ? [Array(partition)]
            : keys.partition.map { _ in IndexDefinition.readKeyComponent(&partition) }
        parts +=
            self.index == nil
            ? [Array(sort)] : keys.sort.map { _ in IndexDefinition.readKeyComponent(&sort) }
        let values = zip(parts, keys.attributes).prefix {
            ItemKey.isValidKeyValue($0[...], as: $1.type)
        }
        return ItemKey.formatValues(values.map { ItemKey.decodeKeyValue($0[...], as: $1.type) })
    }

    /// The partition key alone.
    public func formatPartitionKey(of key: ItemKey) -> String {
        let count = ItemKey.bytesMin + (Int(key.bytes[8]) << 8 | Int(key.bytes[9]))
        return self.formatKey(Array(key.bytes.prefix(count)))
    }

    private static func parseKeyValue(_ text: Substring, as type: ScalarKeyType) -> AttributeValue?
    {
        switch type {
        case .string:
            var bytes: [UInt8] = []
            var rest = Array(text.utf8)[...]
            while let byte = rest.popFirst() {
                let isBar = byte == UInt8(ascii: "%") && rest.starts(with: "7C".utf8)
                if isBar || byte == UInt8(ascii: "%") && rest.starts(with: "25".utf8) {
                    rest.removeFirst(2)
                }
                bytes.append(isBar ? UInt8(ascii: "|") : byte)
            }
            return .string(bytes)
        case .number:
            return (try? DecimalNumber(text: String(text))).map { .number($0) }
        case .binary:
            let digits = text.compactMap(\.hexDigitValue)
            guard digits.count == text.count, digits.count % 2 == 0 else { return nil }
            let starts = stride(from: 0, to: digits.count, by: 2)
            return .binary(starts.map { UInt8(digits[$0] << 4 | digits[$0 + 1]) })
        }
    }
}
