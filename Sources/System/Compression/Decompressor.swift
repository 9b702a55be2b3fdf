import CZlib
import CZstd

/// A streaming decompressor that returns output in chunks of bounded size.
///
/// It accepts concatenated gzip members or zstd frames. Empty input gives empty output.
public final class Decompressor {
    public enum Codec: Sendable {
        case gzip
        case zstd
    }

    public static let pieceBytesMax = 256 << 10

    /// zlib keeps the address of its stream.
    private let gzip = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    /// The zstd stream, which rejects frames that need a window of more than 128 MB.
    private let zstd: OpaquePointer?
    private var input: [UInt8] = []
    private var offset = 0
    private var isWithinMember = false
    /// The last piece was full, so the library may hold more.
    private var mayHoldMore = false
    /// Whether the input is corrupt; earlier output is returned before the error.
    private var isCorrupt = false

    public init(_ codec: Codec) {
        self.gzip.initialize(to: z_stream())
        self.zstd = codec == .zstd ? ZSTD_createDStream() : nil
        let isReady = self.zstd != nil || atollInflateInit(self.gzip, 15 + 16) == Z_OK
        precondition(isReady, "no memory")
    }

    deinit {
        if let zstd { ZSTD_freeDStream(zstd) } else { inflateEnd(self.gzip) }
        self.gzip.deallocate()
    }

    public func append(_ bytes: [UInt8]) {
        self.input = self.input[self.offset...] + bytes
        self.offset = 0
    }

    /// Returns the next chunk; nil if more input is needed.
    public func nextChunk() throws(CompressionError) -> [UInt8]? {
        while !self.isCorrupt, self.offset < self.input.count || self.mayHoldMore {
            let piece = [UInt8](unsafeUninitializedCapacity: Self.pieceBytesMax) { output, count in
                let output = UnsafeMutableBufferPointer(rebasing: output[..<Self.pieceBytesMax])
                count = self.input.withUnsafeBufferPointer {
                    self.decompressChunk(
                        UnsafeBufferPointer(rebasing: $0[self.offset...]),
                        into: output
                    )
                }
            }
            self.mayHoldMore = self.isWithinMember && piece.count == Self.pieceBytesMax
            if !piece.isEmpty { return piece }
        }
        if self.isCorrupt { throw .malformed }
        return nil
    }

    /// Checks that the input was not truncated, after all chunks have been read.
    public func finish() throws(CompressionError) {
        if self.isWithinMember { throw .malformed }
    }

    private func decompressChunk(
        _ input: UnsafeBufferPointer<UInt8>,
        into output: UnsafeMutableBufferPointer<UInt8>
    ) -> Int {
        if let zstd {
            var source = ZSTD_inBuffer(src: input.baseAddress, size: input.count, pos: 0)
            var target = ZSTD_outBuffer(dst: output.baseAddress, size: output.count, pos: 0)
            let status = ZSTD_decompressStream(zstd, &target, &source)
            self.isCorrupt = ZSTD_isError(status) != 0
            self.isWithinMember = status != 0
            self.offset += source.pos
            return target.pos
        }
        let available = UInt32(clamping: input.count)
        // zlib does not write to its input.
        self.gzip.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
        self.gzip.pointee.avail_in = available
        self.gzip.pointee.next_out = output.baseAddress
        self.gzip.pointee.avail_out = UInt32(output.count)
        let status = inflate(self.gzip, Z_NO_FLUSH)
        self.isCorrupt = ![Z_OK, Z_BUF_ERROR, Z_STREAM_END].contains(status)
        self.isWithinMember = status != Z_STREAM_END
        self.offset += Int(available - self.gzip.pointee.avail_in)
        let count = output.count - Int(self.gzip.pointee.avail_out)
        if status == Z_STREAM_END { inflateReset(self.gzip) }
        return count
    }
}
