import JSON
import Primitives

/// The JSON form of a table's indexes, stream and TTL.
extension SimulatedTableConfig {
    var json: JSONValue {
        var value: JSONValue = [
            "sortKey": .bool(self.hasSortKey), "backfillRecords": .integer(self.backfillRecords),
            "indexes": .array(self.indexes.map(\.json)),
        ]
        if let timeToLive = self.timeToLive {
            value["timeToLive"] = [
                "period": .integer(timeToLive.period), "percent": .integer(timeToLive.percent),
            ]
        }
        if let stream = self.stream {
            value["stream"] = [
                "showsFormer": .bool(stream.hasOldImages), "shardAge": .integer(stream.shardAge),
                "keptFor": stream.keptFor.map { .integer($0) } ?? .null,
                "callers": stream.triggerRegions.map { .array($0.map { .integer($0) }) } ?? .null,
                "poisonsOneOf": stream.poisonsOneOf.map { .integer($0) } ?? .null,
            ]
            if stream.isFiltered { value["stream"]?["isFiltered"] = true }
            value["kinesisRejectsOneOf"] = stream.kinesisRejectsOneOf.map { .integer($0) }
        }
        return value
    }

    init(json: JSONValue) throws(ScenarioError) {
        self.init()
        self.hasSortKey = json["sortKey"]?.bool ?? false
        self.backfillRecords = max(1, json["backfillRecords"]?.uint64 ?? self.backfillRecords)
        for index in json["indexes"]?.array ?? [] {
            self.indexes.append(try Index(json: index))
        }
        guard self.hasSortKey || !self.hasLocalIndexes else {
            throw ScenarioError("a local index needs \"sortKey\": true")
        }
        if let stream = json["stream"] {
            self.stream = Stream(
                hasOldImages: stream["showsFormer"]?.bool ?? true,
                shardAge: max(1, stream["shardAge"]?.uint64 ?? 4_000_000_000),
                keptFor: stream["keptFor"]?.uint64
            )
            self.stream?.triggerRegions = stream["callers"]?.array?.compactMap(\.int)
            self.stream?.poisonsOneOf = stream["poisonsOneOf"]?.uint64.map { max(1, $0) }
            self.stream?.isFiltered = stream["isFiltered"]?.bool ?? false
            self.stream?.kinesisRejectsOneOf = json["kinesisRejectsOneOf"]?.uint64.map {
                max(1, $0)
            }
        }
        guard let timeToLive = json["timeToLive"] else { return }
        guard let period = timeToLive["period"]?.uint64, period > 0 else {
            throw ScenarioError("\"timeToLive\" needs a \"period\"")
        }
        self.timeToLive = TimeToLive(
            period: period,
            percent: min(100, timeToLive["percent"]?.uint64 ?? 20)
        )
    }
}

extension SimulatedTableConfig.Index {
    fileprivate var json: JSONValue {
        var value: JSONValue = [
            "index": .string(self.kind.rawValue), "projection": .string(self.projection.rawValue),
        ]
        if let time = self.createdAt { value["madeAt"] = .integer(time) }
        if let time = self.droppedAt { value["droppedAt"] = .integer(time) }
        return value
    }

    fileprivate init(json: JSONValue) throws(ScenarioError) {
        guard let kind = json["index"]?.string.flatMap(IndexKind.init(rawValue:)),
            let projection = json["projection"]?.string.flatMap(
                SimulatedTableConfig.Projection.init
            )
        else {
            let kinds = IndexKind.allCases.map(\.rawValue).joined(separator: ", ")
            throw ScenarioError("an index is one of \(kinds), with a \"projection\"")
        }
        self.init(kind, projection)
        self.createdAt = json["madeAt"]?.uint64
        self.droppedAt = json["droppedAt"]?.uint64
    }
}

extension MultiItemWorkloadPlan {
    var json: JSONValue {
        [
            "percent": .integer(self.percent), "batchMax": .integer(self.batchMax),
            "limitMax": .integer(self.limitMax), "pageRecords": .integer(self.pageRecords),
            "transactPercent": .integer(self.transactPercent),
        ]
    }

    init(json: JSONValue) {
        self.init()
        self.percent = min(100, json["percent"]?.uint64 ?? 0)
        self.batchMax = min(25, max(1, json["batchMax"]?.uint64 ?? self.batchMax))
        self.limitMax = max(1, json["limitMax"]?.uint64 ?? self.limitMax)
        self.pageRecords = max(1, json["pageRecords"]?.uint64 ?? self.pageRecords)
        self.transactPercent = min(100, json["transactPercent"]?.uint64 ?? 0)
    }
}

extension TableChurnPlan {
    var json: JSONValue {
        [
            "seed": .string("\(self.seed)"), "pause": .integer(self.pause),
            "operators": .integer(self.operatorsPerRegion),
            "manner": .string(self.strategy.rawValue), "receipts": .bool(self.keepsReceipts),
            "overrides": .bool(self.changesOverrides),
        ]
    }

    init(json: JSONValue) throws(ScenarioError) {
        guard let seed = json.seed,
            let pause = json["pause"]?.uint64, pause > 0, let operators = json["operators"]?.int,
            (1...16).contains(operators)
        else {
            throw ScenarioError("\"churn\" needs \"seed\", \"pause\" and \"operators\" (1 to 16)")
        }
        self.init(seed: seed, pause: pause, operatorsPerRegion: operators)
        self.strategy = json["manner"]?.string.flatMap(Strategy.init(rawValue:)) ?? .free
        self.keepsReceipts = json["receipts"]?.bool ?? false
        self.changesOverrides = json["overrides"]?.bool ?? false
    }
}

extension BankWorkloadPlan {
    var json: JSONValue {
        [
            "seed": .string("\(self.seed)"), "region": .integer(self.region),
            "places": .integer(self.slots), "tellers": .integer(self.tellers),
            "pause": .integer(self.pause),
        ]
    }

    init(json: JSONValue, regions: Int) throws(ScenarioError) {
        guard let seed = json.seed,
            let region = json["region"]?.int, (0..<regions).contains(region),
            let places = json["places"]?.int, (2...50).contains(places),
            let tellers = json["tellers"]?.int, (1...1_000).contains(tellers),
            let pause = json["pause"]?.uint64, pause > 0
        else {
            throw ScenarioError(
                "\"bank\" needs \"seed\", \"region\", \"places\" (2 to 50), \"tellers\" and "
                    + "\"pause\""
            )
        }
        self.init(seed: seed, region: region, slots: places, tellers: tellers, pause: pause)
    }
}

extension RepartitionWorkloadPlan {
    var json: JSONValue {
        [
            "seed": .string("\(self.seed)"), "pause": .integer(self.pause),
            "partitionsMax": .integer(self.partitionsMax),
            "limits": self.limits.map(\.json) ?? .null,
        ]
    }

    init(json: JSONValue) throws(ScenarioError) {
        guard let seed = json.seed,
            let pause = json["pause"]?.uint64, pause > 0,
            let partitionsMax = json["partitionsMax"]?.int, (2...64).contains(partitionsMax)
        else {
            throw ScenarioError(
                "\"reshaping\" needs \"seed\", \"pause\" and \"partitionsMax\" (2 to 64)"
            )
        }
        self.init(seed: seed, pause: pause, partitionsMax: partitionsMax)
        if let limits = json["limits"], limits != .null {
            self.limits = PartitionSplitLimits(json: limits)
        }
    }
}

extension PartitionSplitLimits {
    fileprivate var json: JSONValue {
        [
            "bytes": .integer(self.bytes), "readUnits": .integer(self.readUnits),
            "writeUnits": .integer(self.writeUnits), "splitAfter": .integer(self.splitAfter),
            "mergeAfter": .integer(self.mergeAfter),
        ]
    }

    fileprivate init(json: JSONValue) {
        self.init()
        let number = { (name: String) in json[name]?.uint64.map { min(max($0, 1), 1 << 50) } }
        self.bytes = number("bytes") ?? self.bytes
        self.readUnits = number("readUnits") ?? self.readUnits
        self.writeUnits = number("writeUnits") ?? self.writeUnits
        self.splitAfter = number("splitAfter") ?? self.splitAfter
        self.mergeAfter = number("mergeAfter") ?? self.mergeAfter
    }
}
