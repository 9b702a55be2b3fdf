import CZlib
import HTTP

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
    /// The limit on a decompressed request body, which equals that on an uncompressed one.
    public static let requestBytesMax = HTTPLimits().bodyBytesMax
    /// The member limit; each member allocates memory, so a million empty ones take seconds.
    public static let membersMax = 4_096

    /// A request's body, by its `Content-Encoding`: gzip, deflate or identity.
    public static func decodeRequestBody(
        _ bytes: ArraySlice<UInt8>,
        coding: ArraySlice<UInt8>
    ) throws(CompressionError) -> [UInt8] {
        switch String(decoding: coding, as: UTF8.self).lowercased() {
        case "identity": Array(bytes)
        case "gzip": try self.decompressGzip(bytes, limit: self.requestBytesMax)
        case "deflate": try self.decompressZlib(bytes, limit: self.requestBytesMax)
        default: throw .unknownCoding
        }
    }

    /// Decompresses one or more concatenated gzip members, ignoring trailing bytes as DynamoDB
    /// does.
    ///
    /// - Throws: for malformed input, more than `limit` bytes of output, or too many members.
    public static func decompressGzip(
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
            try self.inflateMember(&rest, windowBits: 15 + 16, into: &out, limit: limit)
        } while !rest.isEmpty
        return out
    }

    /// Decompresses the zlib format, which HTTP calls deflate.
    ///
    /// - Throws: for malformed input or more than `limit` bytes of output.
    public static func decompressZlib(
        _ bytes: ArraySlice<UInt8>,
        limit: Int
    ) throws(CompressionError) -> [UInt8] {
        var out: [UInt8] = []
        var rest = bytes
        try self.inflateMember(&rest, windowBits: 15, into: &out, limit: limit)
        return out
    }

    /// Decompresses the next member; the window bits select the format.
    private static func inflateMember(
        _ rest: inout ArraySlice<UInt8>,
        windowBits window: Int32,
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
