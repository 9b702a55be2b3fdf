import CZlib

/// Compresses a stream into one gzip member.
public final class GzipWriter {
    /// zlib keeps the address of its stream.
    private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)

    public init() {
        self.stream.initialize(to: z_stream())
        let status = atollDeflateInit(self.stream, Z_BEST_SPEED, 15 + 16)
        precondition(status == Z_OK, "no memory")
    }

    deinit {
        deflateEnd(self.stream)
        self.stream.deallocate()
    }

    /// Consumes the bytes and returns the compressed output that is ready.
    public func append(_ bytes: [UInt8]) -> [UInt8] { self.compress(bytes, flushMode: Z_NO_FLUSH) }

    /// The rest of the member.
    public func finish() -> [UInt8] { self.compress([], flushMode: Z_FINISH) }

    private func compress(_ bytes: [UInt8], flushMode flush: Int32) -> [UInt8] {
        var out: [UInt8] = []
        bytes.withUnsafeBufferPointer { input in
            // zlib does not write to its input.
            self.stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
            self.stream.pointee.avail_in = UInt32(input.count)
            repeat {
                out += [UInt8](unsafeUninitializedCapacity: 64 << 10) { output, count in
                    self.stream.pointee.next_out = output.baseAddress
                    self.stream.pointee.avail_out = UInt32(output.count)
                    deflate(self.stream, flush)
                    count = output.count - Int(self.stream.pointee.avail_out)
                }
            } while self.stream.pointee.avail_out == 0
        }
        return out
    }
}
