import OperatingSystem

/// Tracks the line and column of the next byte of UTF-8 text, as ``TextPosition`` defines them.
public struct LineCounter: Sendable {
    public var line: Int
    public var column = 1

    public init(firstLine: Int = 1) { self.line = firstLine }

    public var position: TextPosition { TextPosition(line: self.line, column: self.column) }

    @inlinable @inline(__always)
    public mutating func advance(over byte: UInt8) {
        if byte == 0x0A {
            (self.line, self.column) = (self.line + 1, 1)
        } else if !UTF8.isContinuation(byte) {
            self.column += 1
        }
    }

    /// Advances over whole characters with library calls, because this module is not specialized.
    mutating func advance(overAll text: [UInt8]) {
        text.withUnsafeBytes { text in
            guard let base = text.baseAddress else { return }
            var start = 0
            while let lineFeed = memchr(base + start, 0x0A, text.count - start) {
                start = base.distance(to: UnsafeRawPointer(lineFeed)) + 1
                self.advance(over: 0x0A)
            }
            let lastLine = UnsafeRawBufferPointer(rebasing: text[start...])
            self.column += String(decoding: lastLine, as: UTF8.self).unicodeScalars.count
        }
    }
}
