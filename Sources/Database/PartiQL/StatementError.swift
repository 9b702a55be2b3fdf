/// Why a statement was refused, in the words of DynamoDB's `ValidationException`.
public struct StatementError: Error, Equatable, Sendable {
    public var message: String
    /// The bytes that are at fault, as far as that is known; the message may not tell them.
    public var place: Range<Int>?
    /// A key is compared with a value of another type.
    public var isOfKeyType = false

    public init(_ message: String, at place: Range<Int>? = nil) {
        self.message = message
        self.place = place
    }

    /// A text that is no statement; the service says nothing more of what it cannot cut into words.
    static func malformed(_ detail: String, at place: Range<Int>?) -> StatementError {
        StatementError("Statement wasn't well formed, can't be processed: " + detail, at: place)
    }

    static let wrongParameterCount = StatementError(
        "Number of parameters in request and statement don't match."
    )
}

/// A place in a text, as people and messages name it: all three count characters, from 1 on.
public struct TextPlace: Equatable, Sendable {
    public var line = 1
    public var column = 1
    public var length: Int

    /// Lines end with LF, CR or both.
    public init(_ bytes: Range<Int>, in text: [UInt8]) {
        var index = 0
        while index < bytes.lowerBound {
            let byte = text[index]
            index += 1
            if byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") {
                let isPair =
                    byte == UInt8(ascii: "\r") && index < text.count
                    && text[index] == UInt8(ascii: "\n")
                if isPair { index += 1 }
                self.line += 1
                self.column = 1
            } else if byte & 0xC0 != 0x80 {
                self.column += 1
            }
        }
        self.length = text[bytes].reduce(0) { $0 + ($1 & 0xC0 == 0x80 ? 0 : 1) }
    }

    /// As the service appends it: ` at 1:8:16`.
    var suffix: String { " at \(self.line):\(self.column):\(self.length)" }
}
