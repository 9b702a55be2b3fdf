import Compression
import Testing

@Suite("Compression of files") struct StreamTests {
    /// A frame of zstd with one block, which repeats `x` 100,000 times.
    static let frame: [UInt8] = [0x28, 0xB5, 0x2F, 0xFD, 0x00, 0x38, 0x03, 0x35, 0x0C, 0x78]

    private func member(_ count: Int) -> [UInt8] {
        let writer = GzipWriter()
        return writer.append([UInt8](repeating: 0x78, count: count)) + writer.finish()
    }

    /// How many bytes come out, in pieces that are bounded and all `x`.
    private func count(_ codec: Decompressor.Codec, _ pieces: [[UInt8]]) throws -> Int {
        let stream = Decompressor(codec)
        var count = 0
        for piece in pieces {
            stream.append(piece)
            while let out = try stream.nextChunk() {
                #expect(out.count <= Decompressor.pieceBytesMax)
                #expect(out.first == 0x78 && out.last == 0x78)
                count += out.count
            }
        }
        try stream.finish()
        return count
    }

    @Test("members and frames follow each other, wherever they are cut") func readsAll() throws {
        let exact = Decompressor.pieceBytesMax
        let gzip = self.member(100) + self.member(0) + self.member(exact) + self.member(3 * exact)
        #expect(try self.count(.gzip, [gzip]) == 100 + 4 * exact)
        #expect(try self.count(.gzip, gzip.map { [$0] }) == 100 + 4 * exact)
        let zstd = Array(repeatElement(Self.frame, count: 7).joined())
        #expect(try self.count(.zstd, [zstd]) == 700_000)
        #expect(try self.count(.zstd, zstd.map { [$0] }) == 700_000)
        #expect(try self.count(.gzip, []) == 0)
    }

    @Test("truncated or uncompressed input is rejected") func rejectsDamage() {
        for (codec, bytes) in [(Decompressor.Codec.gzip, self.member(100)), (.zstd, Self.frame)] {
            for end in 1..<bytes.count {
                #expect(throws: CompressionError.malformed) {
                    try self.count(codec, [Array(bytes[..<end])])
                }
            }
            #expect(throws: CompressionError.malformed) {
                try self.count(codec, [Array("plain".utf8)])
            }
        }
    }
}
