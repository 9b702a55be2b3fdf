public import HTTP

/// The byte ranges of a request's headers, indexed once for all lookups.
public struct HTTPHeaderIndex {
    private(set) var lines: [(name: Range<Int>, value: Range<Int>)] = []

    public init() {}

    /// Replaces the index with that of a new request; the parser guarantees that each line has a
    /// name.
    public mutating func indexHeaders(of request: HTTPRequest, in bytes: [UInt8]) {
        self.lines.removeAll(keepingCapacity: true)
        bytes.withUnsafeBytes { bytes in
            var start = request.headers.lowerBound
            while start < request.headers.upperBound {
                let end = bytes.firstIndexOrEnd(of: "\r", in: start..<request.headers.upperBound)
                let colon = bytes.firstIndexOrEnd(of: ":", in: start..<end)
                self.lines.append(
                    (start..<colon, bytes.rangeWithoutWhitespace(min(colon + 1, end)..<end))
                )
                start = end + 2
            }
        }
    }

    /// Returns the value of the last header called `name`, which must be lowercase.
    public func valueRange(of name: String, in bytes: [UInt8]) -> Range<Int>? {
        var name = name
        return name.withUTF8 { name in
            bytes.withUnsafeBytes { self.valueRange(of: UnsafeRawBufferPointer(name), in: $0) }
        }
    }

    func valueRange(of name: UnsafeRawBufferPointer, in bytes: UnsafeRawBufferPointer) -> Range<
        Int
    >? {
        self.lines.last { bytes.matchesHeaderName(name, at: $0.name) }?.value
    }
}
