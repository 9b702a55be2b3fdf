import JSON
import Primitives

/// Generates the reads and writes of `atoll load` for one table.
final class Workload {
    static let ownTable = "atoll-load"
    /// Marks generated items, so that a write never replaces another item.
    private static let marker = "atollLoad"
    private static let keysPerRegion = 1_000

    /// The attribute by which a recorded history identifies a write.
    private static let writeName = "w"

    let table: String
    /// False if the table's keys or indexes use ``writeName`` for something else.
    private let namesWrites: Bool
    private let keys: [(name: String, type: String)]
    private let readPercent: Int
    private let hotPercent: Int
    /// The system's generator would make a system call for each number.
    private var random = SplitMix64(seed: .random(in: 0...UInt64.max))

    /// `description` is the table's, from DescribeTable.
    init(_ description: JSONValue, readPercent: Int, hotPercent: Int) {
        self.table = description["TableName"]?.string ?? ""
        self.keys = description.arrayMember("KeySchema").map { key in
            let definition = description.arrayMember("AttributeDefinitions").first {
                $0["AttributeName"] == key["AttributeName"]
            }
            return (key["AttributeName"]?.string ?? "", definition?["AttributeType"]?.string ?? "S")
        }
        self.namesWrites = !description.arrayMember("AttributeDefinitions").contains {
            $0["AttributeName"]?.string == Self.writeName
        }
        (self.readPercent, self.hotPercent) = (readPercent, hotPercent)
    }

    /// The partition key that all regions share, unless it is binary.
    var hotKey: String? {
        guard self.hotPercent > 0, let type = self.keys.first?.type, type != "B" else { return nil }
        return Self.makeKeyValue(id: 0, type: type)
    }

    /// Generates a request; each region has its own keys, so only the hot key causes conflicts.
    ///
    /// `write` is the number that the request gets if it is a write.
    func makeRandomRequest(inRegion number: Int, write: UInt64) -> (isRead: Bool, body: JSONValue) {
        let isHot = self.draw(below: 100) < self.hotPercent
        var item = self.makeKey(id: isHot ? 0 : self.randomID(inRegion: number))
        var body: JSONValue = ["TableName": .string(self.table)]
        if self.draw(below: 100) < self.readPercent {
            return (true, body.addingMembers(["Key": item]))
        }
        item[Self.marker] = ["N": .string("\(self.draw(below: 1_000_000))")]
        if self.namesWrites { item[Self.writeName] = ["S": .string("\(write)")] }
        if self.table != Self.ownTable {
            body["ConditionExpression"] = .string(
                "attribute_not_exists(#key) OR attribute_exists(\(Self.marker))"
            )
            body["ExpressionAttributeNames"] = ["#key": .string(self.keys[0].name)]
        }
        return (false, body.addingMembers(["Item": item]))
    }

    /// Generates a read that only a partition's leader can serve.
    func makeHealthCheck() -> JSONValue {
        [
            "TableName": .string(self.table), "ConsistentRead": true,
            "Key": self.makeKey(id: self.randomID(inRegion: 0)),
        ]
    }

    private func randomID(inRegion number: Int) -> Int {
        number * Self.keysPerRegion + 1 + self.draw(below: Self.keysPerRegion)
    }

    private func draw(below limit: Int) -> Int { Int(self.random.next(below: UInt64(limit))) }

    private func makeKey(id: Int) -> JSONValue {
        .object(
            self.keys.map {
                .init(
                    $0.name,
                    .object([.init($0.type, .string(Self.makeKeyValue(id: id, type: $0.type)))])
                )
            }
        )
    }

    private static func makeKeyValue(id: Int, type: String) -> String {
        switch type {
        case "N": "\(-1 - id)"
        // Any twelve letters and digits are valid base64.
        case "B": "load\(10_000_000 + id)"
        default: id == 0 ? "load-hot" : "load-\(id)"
        }
    }
}
