public import DataModel

/// A fast path that recognizes `SELECT * FROM music WHERE artist = ? AND title = 'Sinnerman'` from
/// tokens alone.
///
/// This is the most common statement, and full parsing and planning would cost more than the read.
/// Any other or possibly invalid statement yields nil and takes the general path.
public struct PointRead: Equatable, Sendable {
    public let table: String
    private let first: Equality
    private let second: Equality?

    private struct Equality: Equatable {
        let name: [UInt8]
        let value: AttributeValue

        /// Whether this gives the key attribute a value that is certainly valid.
        func fits(_ key: KeyAttribute) -> Bool {
            guard self.name == key.name else { return false }
            return switch (key.type, self.value) {
            case (.string, .string(let bytes)), (.binary, .binary(let bytes)):
                (1...1_024).contains(bytes.count)
            case (.number, .number): true
            default: false
            }
        }
    }

    public init?(parsing text: [UInt8], parameters: [AttributeValue]) {
        guard let tokens = try? Lexer.tokens(of: text) else { return nil }
        var cursor = TokenCursor(text: text, parameters: parameters, tokens: tokens)
        guard cursor.accept(.select), cursor.accept(.star), cursor.accept(.from),
            let table = cursor.name(), StatementText.isTableName(table), cursor.accept(.where),
            let first = cursor.equality()
        else { return nil }
        self.table = String(decoding: table, as: UTF8.self)
        self.first = first
        let isTwofold = cursor.accept(.and)
        self.second = isTwofold ? cursor.equality() : nil
        guard !isTwofold || self.second != nil, cursor.accept(.end),
            cursor.usedParameters == parameters.count
        else { return nil }
    }

    /// Returns the requested key, or nil unless it is exactly the table's primary key.
    public func key(_ schema: KeySchema) -> Item? {
        guard let sortKey = schema.sortKey else {
            guard self.second == nil, self.first.fits(schema.partitionKey) else { return nil }
            return Self.item(self.first, nil)
        }
        guard let second else { return nil }
        let isInOrder = self.first.fits(schema.partitionKey) && second.fits(sortKey)
        guard isInOrder || second.fits(schema.partitionKey) && self.first.fits(sortKey) else {
            return nil
        }
        return Self.item(self.first, second)
    }

    private static func item(_ first: Equality, _ second: Equality?) -> Item? {
        var writer = ValueWriter(reserving: 64)
        writer.beginItem()
        writer.name(first.name)
        writer.append(first.value)
        if let second {
            writer.name(second.name)
            writer.append(second.value)
        }
        return try? writer.endItem()
    }

    /// The tokens that are still to be read.
    private struct TokenCursor {
        let text: [UInt8]
        let parameters: [AttributeValue]
        let tokens: [Token]
        var next = 0
        var usedParameters = 0

        mutating func accept(_ kind: TokenKind) -> Bool {
            guard self.next < self.tokens.count, self.tokens[self.next].kind == kind else {
                return false
            }
            self.next += 1
            return true
        }

        mutating func name() -> [UInt8]? {
            if self.accept(.name) { return Array(self.text[self.tokens[self.next - 1].span]) }
            return self.accept(.quotedName) ? self.quoted() : nil
        }

        /// Returns the quoted text, or nil if it contains an escaped quote.
        private func quoted() -> [UInt8]? {
            let span = self.tokens[self.next - 1].span
            let content = self.text[(span.lowerBound + 1)..<(span.upperBound - 1)]
            return content.contains(self.text[span.lowerBound]) ? nil : Array(content)
        }

        mutating func equality() -> Equality? {
            guard let name = self.name(), self.accept(.equal), let value = self.value() else {
                return nil
            }
            return Equality(name: name, value: value)
        }

        private mutating func value() -> AttributeValue? {
            if self.accept(.parameter) {
                guard self.usedParameters < self.parameters.count else { return nil }
                self.usedParameters += 1
                return self.parameters[self.usedParameters - 1]
            }
            if self.accept(.text) { return self.quoted().map { .string($0) } }
            guard self.accept(.number) else { return nil }
            let digits = Array(self.text[self.tokens[self.next - 1].span])
            return (try? DecimalNumber(text: digits)).map { .number($0) }
        }
    }
}
