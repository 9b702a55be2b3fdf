import DataModel
import DynamoAPI
import EventLoop
import GlobalReplication
import JSON
import NodeCore
import PartitionStore
import Primitives
import Topology

/// Lag and digests as JSON.
extension NodeHost {
    /// Windows of lag that are reported, in seconds.
    static let lagWindows = [10, 60]

    func lag() -> JSONValue {
        let now = self.now
        let own = self.region.name
        var inbound: [JSONValue] = []
        for seconds in Self.lagWindows {
            for lag in self.turns.node.inboundLag(lastSeconds: seconds, now: now) {
                let source = self.topology.region(lag.source).name
                var entry = Self.json(lag.histogram, of: lag.table, from: source, to: own, seconds)
                entry["untilSent"] = Self.json(lag.untilSent)
                inbound.append(entry)
            }
        }
        let outbound = self.turns.node.outboundLag(now: now).map { lag -> JSONValue in
            [
                "table": .string(lag.table), "source": .string(own),
                "destination": self.name(ofRegion: lag.destination),
                "backlogChanges": .integer(lag.backlogChanges),
                "backlogBytes": .integer(lag.backlogBytes),
                "watermarkAgeUs": .integer(lag.watermarkAge / 1_000),
            ]
        }
        return [
            "inbound": .array(inbound), "outbound": .array(outbound), "indexes": self.indexLag(now),
        ]
    }

    /// What arrived within so many seconds.
    private static func json(
        _ histogram: Histogram,
        of table: String,
        from source: String,
        to destination: String,
        _ seconds: Int
    ) -> JSONValue {
        let summary = LagSummary(histogram)
        return [
            "table": .string(table), "source": .string(source),
            "destination": .string(destination),
            "window": .integer(seconds), "count": .integer(summary.count),
            "p50Us": .integer(summary.p50 / 1_000), "p90Us": .integer(summary.p90 / 1_000),
            "p99Us": .integer(summary.p99 / 1_000), "maxUs": .integer(summary.max / 1_000),
            "histogram": self.json(histogram),
        ]
    }

    /// Counts by bucket: `[[bucket, count], …]`.
    private static func json(_ histogram: Histogram) -> JSONValue {
        .array(histogram.filled.map { .array([.integer($0.bucket), .integer($0.count)]) })
    }

    /// The way from tables to their global indexes, in the form of the way between regions.
    private func indexLag(_ now: Instant) -> JSONValue {
        let own = self.region.name
        var inbound: [JSONValue] = []
        var outbound: [JSONValue] = []
        for seconds in Self.lagWindows {
            for lag in self.turns.node.indexLag(lastSeconds: seconds, now: now) {
                let name = "\(lag.table)/\(lag.index)"
                inbound.append(Self.json(lag.histogram, of: name, from: own, to: own, seconds))
                guard seconds == Self.lagWindows[0] else { continue }
                outbound.append([
                    "table": .string(name), "source": .string(own), "destination": .string(own),
                    "backlogChanges": .integer(lag.backlogEntries),
                    "led": .integer(lag.partitionsLed), "partitions": .integer(lag.partitions),
                    "watermarkAgeUs": .integer(lag.oldest / 1_000),
                ])
            }
        }
        return ["inbound": .array(inbound), "outbound": .array(outbound)]
    }

    func digest(_ request: ClientFront.ControlRequest) throws(ControlFault) -> JSONValue {
        guard let table = request.parameter("table") else {
            throw ControlFault(400, "the query must name a table: ?table=T")
        }
        guard let partition = request.number("partition") else {
            let now = self.now
            guard let digests = self.turns.node.digests(of: table, now: now) else {
                throw ControlFault(404, "no table '\(table)' in this region")
            }
            return ["partitions": .array(digests.map(self.json))]
        }
        let ends = ["from", "to"].map { request.parameter($0).flatMap(Self.boundary) }
        guard let keys = ends[0].flatMap({ KeyRange(start: $0, end: ends[1]) }) else {
            throw ControlFault(400, "the query must name keys: &from=HEX&to=HEX")
        }
        let slice: (keys: [DigestKey], next: KeyBoundary?)?
        do throws(StoreError) {
            slice = try self.turns.node.digestKeys(keys, of: PartitionID(partition))
        } catch {
            throw ControlFault(500, error.message)
        }
        guard let slice else { throw ControlFault(404, "no partition with these keys is led here") }
        return [
            "keys": .array(slice.keys.map(self.json)), "next": slice.next.map(Self.place) ?? .null,
        ]
    }

    private func json(_ digest: PartitionDigest) -> JSONValue {
        [
            "id": .integer(digest.id.number), "leader": .bool(digest.isLeader),
            "from": Self.place(digest.range.start), "to": digest.range.end.map(Self.place) ?? .null,
            "digest": .string(Self.hex(digest.total)),
            "cuts": .array(digest.buckets.dropFirst().map { Self.place($0.start) }),
            "buckets": .array(digest.buckets.map { .string(Self.hex($0.sum)) }),
            "items": .integer(digest.items), "bytes": .integer(digest.bytes),
        ]
    }

    private func json(_ key: DigestKey) -> JSONValue {
        [
            "key": Self.json(key.key), "time": .integer(key.stamp.time),
            "rank": .integer(key.stamp.region.rank),
            "region": self.name(ofRegion: key.stamp.region),
            "deleted": .bool(key.isDeleted), "hash": .string(Self.hex(key.hash)),
        ]
    }

    private static func hex(_ value: UInt64) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    static func place(_ boundary: KeyBoundary) -> JSONValue { .string(Self.hex(boundary.bytes)) }

    static func boundary(_ hex: String) -> KeyBoundary? {
        guard let bytes = Self.bytes(hex), (8...8 + KeyBoundary.restBytesMax).contains(bytes.count)
        else { return nil }
        return KeyBoundary(key: bytes)
    }

    /// Two digits a byte.
    private static func hex(_ bytes: [UInt8]) -> String {
        let digits = Array("0123456789abcdef".utf8)
        return String(
            decoding: bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] },
            as: UTF8.self
        )
    }

    /// Reads ``hex(_:)``; nil when it is something else.
    private static func bytes(_ hex: String) -> [UInt8]? {
        let digits = hex.utf8.compactMap { Character(UnicodeScalar($0)).hexDigitValue }
        guard digits.count == hex.utf8.count, digits.count % 2 == 0 else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map {
            UInt8(digits[$0] << 4 | digits[$0 + 1])
        }
    }

    static func json(_ item: Item) -> JSONValue {
        (try? JSONValue(parsing: ResponseEncoder.encode(item))) ?? .null
    }
}
