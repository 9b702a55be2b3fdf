public import HTTP

/// Where the headers of a request lie, found once for all who look for one.
public struct HeaderLines {
    private(set) var lines: [(name: Range<Int>, value: Range<Int>)] = []

    public init() {}

    /// Forgets the request before; the parser has seen to it that each line has a name.
    public mutating func read(_ request: HTTPRequest, _ bytes: [UInt8]) {
        self.lines.removeAll(keepingCapacity: true)
        bytes.withUnsafeBytes { bytes in
            var start = request.headers.lowerBound
            while start < request.headers.upperBound {
                let end = bytes.find("\r", in: start..<request.headers.upperBound)
                let colon = bytes.find(":", in: start..<end)
                self.lines.append((start..<colon, bytes.trimmed(min(colon + 1, end)..<end)))
                start = end + 2
            }
        }
    }

    /// Of the last header with this name, which is in lower case.
    public func value(_ name: String, in bytes: [UInt8]) -> Range<Int>? {
        var name = name
        return name.withUTF8 { name in
            bytes.withUnsafeBytes { self.value(UnsafeRawBufferPointer(name), in: $0) }
        }
    }

    func value(_ name: UnsafeRawBufferPointer, in bytes: UnsafeRawBufferPointer) -> Range<Int>? {
        self.lines.last { bytes.hasName(name, at: $0.name) }?.value
    }
}
