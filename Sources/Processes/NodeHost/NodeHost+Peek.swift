import DataModel
import DynamoAPI
import EventLoop
import GlobalReplication
import JSON
import NodeCore
import PartitionStore
import Primitives
import Topology

/// What some items are now, for whoever holds a cache against them: no read, so nothing counts it.
extension NodeHost {
    private static let peekedMax = 200
    /// Beyond what a cache tells of its own.
    private static let peekedBytesMax = 16 << 10

    /// Answers `{"items": [{"table", "key", "stamp"}]}` with null for each that is not led here.
    func peek(_ body: JSONValue) throws(ControlFault) -> JSONValue {
        guard let asked = body["items"]?.array, asked.count <= Self.peekedMax else {
            throw ControlFault(400, "'items' must be a list of up to \(Self.peekedMax)")
        }
        return ["items": .array(asked.map { self.peek(at: $0) })]
    }

    private func peek(at asked: JSONValue) -> JSONValue {
        let now = self.now
        guard let table = asked["table"]?.string,
            let key = try? ItemJSON.read(asked["key"]?.serialized() ?? []),
            let led = self.turns.node.peek(at: key, of: table, now: now)
        else { return .null }
        guard let record = led else { return ["item": .null] }
        let stamp = JSONValue.string("\(record.stamp.time).\(record.stamp.region.rank)")
        var told: JSONValue = [
            "stamp": stamp, "region": self.name(ofRegion: record.stamp.region),
        ]
        if stamp != asked["stamp"], record.size <= Self.peekedBytesMax {
            told["item"] = record.item.map(Self.json) ?? .null
        }
        return told
    }
}
