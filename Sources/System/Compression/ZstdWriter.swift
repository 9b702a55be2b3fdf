import CZstd

/// Compresses a stream into one zstd frame that ends with a checksum.
public final class ZstdWriter {
    private let context = ZSTD_createCCtx()

    public init() {
        precondition(self.context != nil, "no memory")
        ZSTD_CCtx_setParameter(self.context, ZSTD_c_checksumFlag, 1)
    }

    deinit { ZSTD_freeCCtx(self.context) }

    /// Consumes the bytes and returns the compressed output that is ready.
    public func append(_ bytes: [UInt8]) -> [UInt8] {
        self.compress(bytes, directive: ZSTD_e_continue)
    }

    /// Returns the rest of the frame.
    public func finish() -> [UInt8] { self.compress([], directive: ZSTD_e_end) }

    private func compress(_ bytes: [UInt8], directive: ZSTD_EndDirective) -> [UInt8] {
        var result: [UInt8] = []
        bytes.withUnsafeBytes { input in
            var source = ZSTD_inBuffer(src: input.baseAddress, size: input.count, pos: 0)
            var pending = 0
            repeat {
                result += [UInt8](unsafeUninitializedCapacity: 64 << 10) { output, count in
                    var target = ZSTD_outBuffer(dst: output.baseAddress, size: output.count, pos: 0)
                    pending = ZSTD_compressStream2(self.context, &target, &source, directive)
                    precondition(ZSTD_isError(pending) == 0, "no memory")
                    count = target.pos
                }
            } while source.pos < source.size || directive == ZSTD_e_end && pending != 0
        }
        return result
    }
}
