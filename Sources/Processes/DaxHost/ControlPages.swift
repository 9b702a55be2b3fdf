import DataModel
import DaxCore
import DynamoAPI
import GlobalReplication
import HTTP
import JSON
import Primitives

/// What a node of a cache answers below `/_atoll/`.
struct ControlPages {
    private static let entriesMax = 200
    private static let itemBytesMax = 4 << 10
    /// Entries whose ages are counted.
    private static let sampleMax = 4_096

    private let server: CacheServer

    init(_ server: CacheServer) { self.server = server }

    func answer(_ request: HTTPRequest, _ bytes: [UInt8]) -> (status: Int, JSONValue) {
        guard request.origin.isEmpty, request.method != .post || request.isControl else {
            return (
                403,
                [
                    "error":
                        "browser requests are rejected; a POST needs the header x-atoll-control: 1"
                ]
            )
        }
        switch (request.method, String(decoding: bytes[request.path], as: UTF8.self)) {
        case (.get, "/_atoll/status"): return (200, self.status)
        case (.get, "/_atoll/entries"):
            let query = String(decoding: bytes[request.query], as: UTF8.self).split(separator: "=")
            let limit = query.first == "limit" ? query.last.flatMap { Int($0) } : nil
            return (200, self.entries(min(limit ?? Self.entriesMax, Self.entriesMax)))
        case (.post, "/_atoll/flush"):
            let json = try? JSONValue(parsing: bytes, in: request.body)
            self.server.step(.flush(json?["table"]?.string))
            return (200, .object([]))
        case (.post, "/_atoll/reload"):
            do throws(CacheHostError) { try self.server.reload() } catch {
                return (400, ["error": .string(error.message)])
            }
            return (200, .object([]))
        default:
            return (
                404, ["error": "unknown route; use GET status and entries, POST flush and reload"]
            )
        }
    }

    private var status: JSONValue {
        let (node, now) = (self.server.node, self.server.now)
        let (store, figures, own) = (node.store, node.figures, self.server.configuration.own)
        var ages = [Int](repeating: 0, count: figures.hitAges.count)
        for held in store.recent(Self.sampleMax, now: now) {
            ages[CacheFigures.place(ofAge: now.since(held.entry.born))] += 1
        }
        let role = node.isPrimary ? "primary" : node.primary == nil ? "starting" : "replica"
        return [
            "name": .string(own.name), "place": .integer(own.place), "role": .string(role),
            "cluster": .string(self.server.configuration.cluster),
            "region": .string(self.server.configuration.region),
            "term": .integer(node.term), "primary": node.primary.map { .integer($0) } ?? .null,
            "uptimeNs": .integer(now.since(self.server.startedAt)),
            "keysMissing": .integer(store.tables.keys.count(where: self.server.schemas.lacks)),
            "connections": .integer(self.server.clients.count),
            "items": .integer(store.items), "negative": .integer(store.negative),
            "pages": .integer(store.pages), "bytes": .integer(store.bytes),
            "bytesMax": .integer(store.settings.bytesMax),
            "itemLifetimeNs": .integer(store.settings.itemLifetime),
            "pageLifetimeNs": .integer(store.settings.pageLifetime),
            "evicted": .integer(store.evicted), "expired": .integer(store.expired),
            "emptied": .integer(figures.emptied), "forwarded": .integer(figures.forwarded),
            "ages": [
                "boundsNs": .array(CacheFigures.ageBounds.map { .integer($0) }),
                "hits": .array(figures.hitAges.map { .integer($0) }),
                "entries": .array(ages.map { .integer($0) }),
            ],
            "tables": .array(figures.tables.map(Self.json)),
        ]
    }

    private static func json(_ table: CacheFigures.Table) -> JSONValue {
        [
            "name": .string(table.name), "itemHits": .integer(table.itemHits),
            "itemMisses": .integer(table.itemMisses), "pageHits": .integer(table.pageHits),
            "pageMisses": .integer(table.pageMisses), "passed": .integer(table.passed),
            "writes": .integer(table.writes), "savedHalfUnits": .integer(table.savedHalfUnits),
        ]
    }

    private func entries(_ limit: Int) -> JSONValue {
        let (store, now) = (self.server.node.store, self.server.now)
        let text = { (item: Item) in
            (try? JSONValue(parsing: ResponseEncoder.encode(item))) ?? .null
        }
        let entries = store.recent(limit, withPages: false, now: now).map { held -> JSONValue in
            let (entry, end) = (held.entry, store.end(of: held.key, born: held.entry.born))
            var json: JSONValue = [
                "table": .string(held.key.table), "key": text(held.key.attributes),
                "isNegative": .bool(entry.item == nil),
                "isWritten": .bool(self.server.node.isWritten(held.key)),
                "stamp": entry.note?.stamp.map { .string("\($0.time).\($0.region.rank)") } ?? .null,
                "ageNs": .integer(now.since(entry.born)),
                "leftNs": end.map { .integer($0.since(now)) } ?? .null, "hits": .integer(held.hits),
            ]
            if entry.item?.bytes.count ?? 0 <= Self.itemBytesMax {
                json["item"] = entry.item.map(text) ?? .null
            }
            return json
        }
        return ["entries": .array(entries)]
    }
}
