import Compression
import HTTP
import Primitives
import Testing

@Suite("Compression of bodies")
struct CompressionTests {
    static let limit = 1 << 20

    /// Text that compresses well and bytes that do not, by turns.
    private func sample(_ count: Int, seed: UInt64) -> [UInt8] {
        var random = SplitMix64(seed: seed)
        return (0..<count).map { index in
            index / 1_000 % 2 == 0 ? UInt8(ascii: "x") : UInt8(truncatingIfNeeded: random.next())
        }
    }

    @Test("gzip data round-trips", arguments: [0, 1, 100, 65_536, 65_537, 1_000_000])
    func roundTrip(count: Int) throws {
        let body = self.sample(count, seed: UInt64(count))
        let packed = try #require(Deflater.compress(body, as: .gzip))
        #expect(try Inflater.decompressGzip(packed[...], limit: Self.limit) == body)
    }

    @Test("HTTP deflate data round-trips, and damaged data is rejected") func deflate() throws {
        let body = self.sample(70_000, seed: 3)
        let packed = try #require(Deflater.compress(body, as: .deflate))
        #expect(try Inflater.decompressZlib(packed[...], limit: Self.limit) == body)
        for wrong in [packed.dropLast(), packed.dropFirst(), Array("{}".utf8)[...]] {
            #expect(throws: CompressionError.malformed) {
                try Inflater.decompressZlib(wrong, limit: Self.limit)
            }
        }
    }

    @Test("concatenated gzip members are joined, and trailing garbage is ignored")
    func members() throws {
        let one = try #require(Deflater.compress(Array("{\"Table".utf8), as: .gzip))
        let two = try #require(Deflater.compress(Array("Name\":1}".utf8), as: .gzip))
        let whole = Array("{\"TableName\":1}".utf8)
        #expect(try Inflater.decompressGzip((one + two)[...], limit: 100) == whole)
        #expect(
            try Inflater.decompressGzip((one + two + Array("junk".utf8))[...], limit: 100) == whole
        )
        #expect(
            try Inflater.decompressGzip(([1, 2] + one)[2...], limit: 100) == Array("{\"Table".utf8)
        )
    }

    @Test("members are counted, also those that hold nothing") func manyMembers() throws {
        let empty = try #require(Deflater.compress([], as: .gzip))
        let most = Array(repeatElement(empty, count: Inflater.membersMax).joined())
        #expect(try Inflater.decompressGzip(most[...], limit: 100) == [])
        #expect(throws: CompressionError.tooLarge) {
            try Inflater.decompressGzip((most + empty)[...], limit: 100)
        }
    }

    @Test("a body in two members that meet anywhere is the same body")
    func membersMeetAnywhere() throws {
        let body = self.sample(1_500, seed: 9)
        for index in body.indices {
            let one = try #require(Deflater.compress(Array(body[..<index]), as: .gzip))
            let two = try #require(Deflater.compress(Array(body[index...]), as: .gzip))
            #expect(try Inflater.decompressGzip((one + two)[...], limit: Self.limit) == body)
        }
    }

    @Test("gzip data truncated at any byte is malformed")
    func cuts() throws {
        let body = self.sample(3_000, seed: 7)
        let packed = try #require(Deflater.compress(body, as: .gzip))
        for end in 0..<packed.count {
            #expect(throws: CompressionError.malformed) {
                try Inflater.decompressGzip(packed[..<end], limit: Self.limit)
            }
        }
        #expect(throws: CompressionError.malformed) {
            try Inflater.decompressGzip(Array("{}".utf8)[...], limit: 100)
        }
    }

    @Test("a changed byte never traps, and never changes the text unnoticed")
    func damage() throws {
        let body = self.sample(3_000, seed: 8)
        let packed = try #require(Deflater.compress(body, as: .gzip))
        var refused = 0
        for index in packed.indices {
            var damaged = packed
            damaged[index] ^= 0x55
            do throws(CompressionError) {
                let out = try Inflater.decompressGzip(damaged[...], limit: Self.limit)
                // The header's fields and a few bits of the codes have no effect.
                #expect(out == body)
            } catch {
                refused += 1
            }
        }
        #expect(refused > packed.count - 20)
    }

    @Test("a small body that holds too much is refused")
    func bomb() throws {
        let packed = try #require(
            Deflater.compress(Array(repeating: 0x20, count: 1 << 20), as: .gzip)
        )
        #expect(packed.count < 10_000)
        #expect(throws: CompressionError.tooLarge) {
            try Inflater.decompressGzip(packed[...], limit: 1 << 16)
        }
    }
}

@Suite("Accept-Encoding, as the service reads it")
struct AcceptEncodingTests {
    static let examples: [(String, ContentEncoding?)] = [
        ("identity", nil), ("", nil), ("br", nil), ("zstd", nil), ("x-gzip", nil),
        ("gzip", .gzip), ("deflate", .deflate), ("gzip, deflate", .gzip),
        ("br, identity, deflate, gzip", .deflate), ("GZIP, identity", .gzip),
        ("dog, gzip ,, cat", .gzip), ("gzip;q=0.8, deflate;q=0.5", .gzip),
        ("gzip;q=0.4, deflate;q=0.5", .deflate),
        ("br, gzip;q=0, deflate; q = 0.5 , identity;q=0", .deflate), ("*", .gzip),
        ("*, deflate;q=0.5", .gzip), ("*, deflate", .deflate), ("*, identity", .gzip),
        ("*, gzip;q=0.5", .deflate), ("gzip ;q=0", nil), ("gzip;q=0.001", .gzip),
        ("gzip;q=0.5, identity;q=1", .gzip), ("gzip;q=x", .gzip), ("gzip;level=9", .gzip),
        ("*;q=0", nil), ("identity;q=0", nil), ("*;q=0.5,identity", .gzip),
        ("br;q=0.8,identity;q=0.5,*;q=0", nil), ("gzip br", nil), ("gzip:q=1", nil),
        ("deflate;q=0.5, gzip;q=31", .gzip), ("gzip;q=31,deflate;q=51", .gzip),
        ("deflate;q=0.5, gzip;q=1;q=0.2", .gzip), ("deflate;q=0.5,gzip;q=0.", .deflate),
        ("deflate;q=0.5,gzip;q=0.x", .gzip), ("deflate;q=0.5,gzip;q=0. x", .gzip),
        ("deflate;q=-0.5,gzip;q=0.2", .gzip), ("gzip;q= 0;q=1", nil), ("gzip;q =0;q=1", .gzip),
        ("gzip; q=0;q=1", nil), ("gzip;nq=0;q=1", nil), ("gzip;q=0, gzip;q=1, gzip;q=0", .gzip),
        ("br,identity;q=0.5,gzip;q=0.0001", .gzip),
    ]

    @Test("the encoding is negotiated from the accept encoding header", arguments: examples)
    func prefers(value: String, encoding: ContentEncoding?) {
        let bytes = Array(value.utf8)
        #expect(ContentEncoding.negotiate(bytes, acceptEncoding: 0..<bytes.count) == encoding)
    }
}
