import Foundation
import JSON
import Testing

@Suite("Codable types as JSON") struct JSONCodingTests {
    enum Health: String, JSONEnum { case healthy, down }

    struct Node: Codable, Equatable {
        var name = "a"
        var port: UInt16 = 1
        var pid: Int32?
        var zone: String?
        var load: Double?
        var health = Health.healthy
        @OmitIfNil var stall: String?
    }

    struct Region: Codable, Equatable {
        var nodes: [Node] = []
        var counts: [String: UInt64] = [:]
        var times: [Int?] = []
        var item = JSONValue.null
    }

    private static func text(_ value: some Encodable) -> String {
        String(decoding: JSONValue(encoding: value).serialized(), as: UTF8.self)
    }

    @Test("nil is null, unless the property is marked as omitted") func writesNil() {
        #expect(
            Self.text(Node())
                == #"{"name":"a","port":1,"pid":null,"zone":null,"load":null,"health":"healthy"}"#
        )
    }

    @Test("a dictionary is sorted, and numbers are exact") func writesCollections() {
        let region = Region(
            counts: ["c": 1, "a": .max, "b": 0],
            times: [nil, 2],
            item: ["S": "x"]
        )
        #expect(
            Self.text(region)
                == #"{"nodes":[],"counts":{"a":18446744073709551615,"b":0,"c":1},"#
                + #""times":[null,2],"item":{"S":"x"}}"#
        )
        #expect(Self.text([2.0, 0.25, .nan]) == "[2,0.25,null]")
    }

    @Test("a histogram is exact, and a bad number has its path") func codesHistograms() throws {
        let rows: [[UInt64]] = [[0, .max], []]
        #expect(Self.text(rows) == "[[0,18446744073709551615],[]]")
        #expect(try JSONValue(encoding: rows).decoded() == rows)
        let error = #expect(throws: JSONDecodingError.self) {
            try JSONValue(encoding: [[1], [2, -3]]).decoded(as: [[UInt64]].self)
        }
        #expect(error?.path == "[1][1]")
    }

    @Test("a value survives a round trip, and unknown members are ignored") func roundTrip() throws
    {
        let node = Node(pid: -1, zone: "z", load: 1.5, health: .down, stall: "full")
        let region = Region(nodes: [node, Node()], counts: ["a": 1], times: [1, nil], item: [1])
        #expect(try JSONValue(encoding: region).addingMembers(["later": 1]).decoded() == region)
    }

    @Test("a type's shape has its members, their forms and which are required") func shape() {
        let region = JSONTypeSchema(of: Region.self).members
        #expect(region.map(\.name) == ["nodes", "counts", "times", "item"])
        #expect(region[1].shape == .dictionary(.integer(min: 0, max: .max)))
        #expect(region[2].shape == .array(.nullable(.integer(min: .min, max: UInt64(Int.max)))))
        #expect(region[0].shape == .array(JSONTypeSchema(of: Node.self)))
        let node = JSONTypeSchema(of: Node.self).members
        #expect(node.filter(\.isRequired).map(\.name) == ["name", "port", "health"])
        #expect(
            node.suffix(4).map(\.shape) == [
                .nullable(.string), .nullable(.number), .choice(["healthy", "down"]),
                .nullable(.string),
            ]
        )
    }

    @Test(
        "an error names the member and what it must be",
        arguments: [
            (#"{"port":1,"health":"down"}"#, #""nodes[0].name" is missing"#),
            (#"{"name":null}"#, #""nodes[0].name" must be a string"#),
            (
                #"{"name":"a","port":65536}"#,
                #""nodes[0].port" must be a whole number from 0 to 65535"#
            ),
            (
                #"{"name":"a","port":1,"health":"ok"}"#,
                #""nodes[0].health" must be one of healthy, down"#
            ),
            ("[]", #""nodes[0]" must be an object"#),
        ]
    )
    func mismatch(node: String, message: String) throws {
        let json = try JSONValue(parsing: Array("{\"nodes\":[\(node)]}".utf8))
        let error = #expect(throws: JSONDecodingError.self) { try json.decoded(as: Region.self) }
        #expect(error?.description == message)
    }

    @Test("a tree passes through Foundation's coders unchanged") func otherCoders() throws {
        var region = Region()
        region.item = ["z": [.number("1.10"), .null], "a": "text"]
        let copy = try JSONDecoder().decode(Region.self, from: JSONEncoder().encode(region))
        #expect(copy.item == region.item)
    }
}
