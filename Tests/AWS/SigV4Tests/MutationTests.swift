import HTTP
import Primitives
import SigV4
import Testing

@Suite("Mutated requests") struct MutationTests {
    /// What the readers of signatures look for, and some that they do not expect.
    static let alphabet = Array("/;,= \t%&?:.0Aa+".utf8) + [0xFF]

    static func mutate(_ bytes: inout [UInt8], _ random: inout SplitMix64) {
        let place = Int(random.next(below: UInt64(bytes.count)))
        let byte = self.alphabet[Int(random.next(below: UInt64(self.alphabet.count)))]
        let lineEnd = bytes[place...].firstIndex(of: 0x0D) ?? bytes.count
        let end = min(lineEnd, place + 1 + Int(random.next(below: 40)))
        switch random.next(below: 6) {
        case 0: bytes[place] = byte
        case 1: bytes[place] ^= 1 << UInt8(random.next(below: 8))
        case 2: bytes.insert(byte, at: place)
        case 3: bytes.removeSubrange(place..<end)
        case 4: bytes.removeSubrange(place..<lineEnd)
        default: bytes.insert(contentsOf: Array(bytes[place..<end]), at: place)
        }
    }

    /// The body and the signed headers, as the HTTP parser has them.
    static func signed(_ parsed: Parsed) -> [ArraySlice<UInt8>] {
        let request = parsed.request
        return [request.body, request.host, request.operation, request.contentType].map {
            parsed.bytes[$0]
        }
    }

    @Test(
        "mutated requests never crash, and fail if the body or a signed header changed",
        arguments: [("put-item", 1_600), ("presigned-token", 400), ("encoded-path", 400)]
    )
    func mutations(name: String, count: Int) throws {
        let seed = UInt64.random(in: 0...UInt64.max)
        // Before a trap could keep it from being told.
        print("mutations of \(name): seed \(seed)")
        var random = SplitMix64(seed: seed)
        let example = try Example.named(name)
        let (door, original) = (example.door, Array(example.text.utf8))
        let signed = Self.signed(try #require(Parsed(original)))
        var refused = 0
        for _ in 0..<count {
            var bytes = original
            for _ in 0...random.next(below: 2) { Self.mutate(&bytes, &random) }
            guard let parsed = Parsed(bytes) else { continue }
            if door.fault(parsed) != nil {
                refused += 1
            } else if Self.signed(parsed) != signed {
                Issue.record("seed \(seed): \(String(decoding: bytes, as: UTF8.self))")
            }
        }
        #expect(refused > count / 4, "seed \(seed)")
    }
}
