import CZlib

/// Why bytes cannot be decompressed.
public enum CompressionError: Error, Equatable, Sendable {
    /// Not gzip, cut off, or damaged.
    case malformed
    case unknownCoding
    /// More comes out than is allowed.
    case tooLarge
}

/// Decompresses whole bodies.
public enum Inflater {
    /// The most that a request's body may hold.
    public static let requestBytesMax = 64 << 20
    /// Each costs memory of its own, however little it holds: a million empty ones take seconds.
    public static let membersMax = 4_096

    /// A request's body, by its `Content-Encoding`: gzip, deflate or identity.
    public static func request(
        _ bytes: ArraySlice<UInt8>,
        coding: ArraySlice<UInt8>
    ) throws(CompressionError) -> [UInt8] {
        switch String(decoding: coding, as: UTF8.self).lowercased() {
        case "identity": Array(bytes)
        case "gzip": try self.gzip(bytes, limit: self.requestBytesMax)
        case "deflate": try self.deflate(bytes, limit: self.requestBytesMax)
        default: throw .unknownCoding
        }
    }

    /// What a gzip body holds: one member, or several behind each other.
    ///
    /// Bytes behind the last member that begin no other are passed over, as the service does.
    ///
    /// - Throws: bytes that are no gzip, more than `limit` bytes, or too many members.
    public static func gzip(
        _ bytes: ArraySlice<UInt8>,
        limit: Int
    ) throws(CompressionError) -> [UInt8] {
        var out: [UInt8] = []
        var rest = bytes
        var members = 0
        repeat {
            guard rest.starts(with: [0x1F, 0x8B]) else {
                guard out.isEmpty else { return out }
                throw .malformed
            }
            members += 1
            guard members <= self.membersMax else { throw .tooLarge }
            // 15 bits of window, and gzip's framing.
            try self.member(&rest, 15 + 16, into: &out, limit: limit)
        } while !rest.isEmpty
        return out
    }

    /// What a body holds in zlib's format, which HTTP calls deflate.
    ///
    /// - Throws: bytes that are not in it, or more than `limit` bytes.
    public static func deflate(
        _ bytes: ArraySlice<UInt8>,
        limit: Int
    ) throws(CompressionError) -> [UInt8] {
        var out: [UInt8] = []
        var rest = bytes
        try self.member(&rest, 15, into: &out, limit: limit)
        return out
    }

    /// Appends what is compressed next, in a format that `window` names.
    private static func member(
        _ rest: inout ArraySlice<UInt8>,
        _ window: Int32,
        into out: inout [UInt8],
        limit: Int
    ) throws(CompressionError) {
        var stream = z_stream()
        guard atollInflateInit(&stream, window) == Z_OK else { throw .malformed }
        defer { inflateEnd(&stream) }
        var chunk = [UInt8](repeating: 0, count: 64 * 1024)
        var consumed = 0
        var status = Z_OK
        while status != Z_STREAM_END {
            let available = rest.count - consumed
            var produced = 0
            rest.withUnsafeBufferPointer { input in
                chunk.withUnsafeMutableBufferPointer { output in
                    // zlib does not write to its input.
                    stream.next_in = UnsafeMutablePointer(
                        mutating: input.baseAddress?.advanced(by: consumed)
                    )
                    stream.avail_in = UInt32(available)
                    stream.next_out = output.baseAddress
                    stream.avail_out = UInt32(output.count)
                    status = inflate(&stream, Z_NO_FLUSH)
                    consumed += available - Int(stream.avail_in)
                    produced = output.count - Int(stream.avail_out)
                }
            }
            out.append(contentsOf: chunk[..<produced])
            guard out.count <= limit else { throw .tooLarge }
            guard
                status == Z_STREAM_END || status == Z_OK && (produced > 0 || consumed < rest.count)
            else { throw .malformed }
        }
        rest = rest.dropFirst(consumed)
    }
}
