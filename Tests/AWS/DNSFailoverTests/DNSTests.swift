// Tier: quick

import DNSFailover
import Primitives
import Testing

@Suite("DNS on the wire") struct DNSTests {
    private static func query(_ name: String, type: UInt8 = 1) -> [UInt8] {
        let header: [UInt8] = [0xAB, 0xCD, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]
        let labels: [UInt8] = name.split(separator: ".").flatMap { [UInt8($0.count)] + $0.utf8 }
        return header + labels + [0, 0, type, 0, 1]
    }

    private static func reply(_ message: [UInt8]) -> [UInt8]? {
        var router = makeRouter()
        router.setDNSRecord(of: "c", isEmpty: true, now: .zero)
        return router.makeDNSReply(to: message, from: "a")
    }

    @Test("an address is answered with its time to live, and the question as it was spelt")
    func address() {
        let query = Self.query("DynamoDB.b.atoll.TEST")
        let header: [UInt8] = [0xAB, 0xCD, 0x85, 0, 0, 1, 0, 1, 0, 0, 0, 0]
        let record: [UInt8] = [0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, 127, 0, 53, 2]
        let expected = header + Array(query[12...]) + record
        #expect(Self.reply(query) == expected)
        var withOption = query + [0, 0, 41, 16, 0, 0, 0, 0, 0, 0, 0]
        withOption[11] = 1
        #expect(Self.reply(withOption) == expected)
    }

    /// The status, and how many records answer and how many tell of the authority.
    private static let outcomes: [(String, UInt8, [UInt8])] = [
        ("dynamodb.global.atoll.test", 1, [0, 1, 0]),
        ("dynamodb.global.atoll.test", 16, [0, 1, 0]),
        ("dynamodb.global.atoll.test", 28, [0, 0, 1]), ("dynamodb.c.atoll.test", 1, [0, 0, 1]),
        ("b.atoll.test", 1, [0, 0, 1]), ("atoll.test", 6, [0, 1, 0]),
        ("dynamodb.d.atoll.test", 1, [3, 0, 1]), ("example.com", 1, [5, 0, 0]), ("", 2, [5, 0, 0]),
    ]

    @Test func eachQueryGetsTheExpectedStatusAndRecordCounts() throws {
        for (name, type, expected) in Self.outcomes {
            let reply = try #require(Self.reply(Self.query(name, type: type)))
            #expect([reply[3], reply[7], reply[9]] == expected, "\(name) \(type)")
        }
    }

    @Test("a truncated, oversized or self-referencing query is a format error")
    func malformed() {
        let query = Self.query("dynamodb.global.atoll.test")
        for cut in query.indices {
            #expect(Self.reply(Array(query[..<cut]))?[3] == (cut < 12 ? nil : 1))
        }
        #expect(Self.reply(Self.query(String(repeating: "a.", count: 128)))?[3] == 1)
        #expect(Self.reply(Array(query[..<12]) + [0xC0, 12, 0, 1, 0, 1])?[3] == 1)
    }

    @Test("replies to mutated queries are under 512 bytes and trigger no further reply")
    func hostile() {
        var chance = SplitMix64(seed: 7)
        let long = String(repeating: "a.", count: 121) + "atoll.test"
        for round in 0..<1_000 {
            var message = Self.query(round % 2 == 0 ? long : "dynamodb.global.atoll.test")
            message[Int(chance.next(below: UInt64(message.count)))] = UInt8(chance.next(below: 256))
            guard let reply = Self.reply(message) else { continue }
            #expect(reply.count < 512)
            #expect(Self.reply(reply) == nil)
        }
    }
}
