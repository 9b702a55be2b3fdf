import Catalog
import DataModel
import EventLoop
import JSON
import NodeCore
import Placement
import Primitives
import Topology

/// How tables are cut and how hot their partitions are, as JSON; and an operator's splits and
/// merges.
extension NodeHost {
    /// `?table=T` for one table; with `&key=K` each of its indexes too tells where that key lies.
    func partitions(_ request: ClientFront.ControlRequest) -> JSONValue {
        let reports = self.turns.node.cutReports(of: request.parameter("table"), now: self.now)
        let key = request.parameter("key")
        let limits = self.turns.node.settings.splits ?? SplitLimits()
        return [
            "catalogVersion": .integer(self.turns.node.catalogVersion),
            "catalogLeader": self.name(self.turns.node.catalogLeader),
            "periodNs": Self.period(of: self.turns.node),
            "limits": [
                "bytes": .integer(limits.bytes), "readUnits": .integer(limits.readUnits),
                "writeUnits": .integer(limits.writeUnits),
                "splitAfterNs": .integer(limits.splitAfter),
                "mergeAfterNs": .integer(limits.mergeAfter),
            ],
            "tables": .array(reports.map { self.json($0, key: key) }),
        ]
    }

    /// Inlined, it crashes the optimiser of Swift 6.3.
    @inline(never) private static func period(of node: borrowing Node) -> JSONValue {
        node.heatPeriod.map { .integer($0) } ?? .null
    }

    /// `{"partition": N}`: its leader looks for the middle of its bytes.
    func survey(_ body: JSONValue) throws(ControlFault) {
        guard let partition = body["partition"]?.uint64 else {
            throw ControlFault(400, "'partition' is missing")
        }
        self.take(.survey(PartitionID(partition)))
    }

    /// `{"parents": [N], "at": HEX}` proposes a split, `{"parents": [N, M]}` a merge.
    func reshape(_ body: JSONValue) throws(ControlFault) {
        let parents = (body["parents"]?.array ?? []).compactMap(\.uint64).map(PartitionID.init)
        let at = body["at"]?.string.flatMap(Self.boundary)
        let reshaping: Reshaping
        if parents.count == 1, let at {
            reshaping = .split(parents[0], at: at)
        } else if parents.count == 2 {
            reshaping = .merge(parents[0], parents[1])
        } else {
            throw ControlFault(400, "expected two 'parents', or one with a split point 'at'")
        }
        guard self.turns.node.catalogLeader == self.member.id else {
            throw ControlFault(503, "this node does not lead the catalog")
        }
        if let refusal = self.turns.node.refusal(of: reshaping) {
            throw ControlFault(409, refusal.rawValue)
        }
        self.take(.reshape(reshaping))
    }

    /// `from` and `to` in hexadecimal; `to` is null at the end of the table.
    static func span(_ range: KeyRange) -> JSONValue {
        ["from": Self.place(range.start), "to": range.end.map(Self.place) ?? .null]
    }

    private func json(_ report: CutReport, key: String?) -> JSONValue {
        let notation = report.notation
        return [
            "table": .string(report.table), "index": report.index.map { .string($0) } ?? .null,
            "bornWith": .integer(report.bornWith), "keyForm": .string(notation.form),
            "place": key.flatMap(notation.bytes).map { Self.place(KeyBoundary(key: $0)) } ?? .null,
            "partitions": .array(report.serving.map { self.json($0, notation) }),
            "underWay": .array(report.underWay.map { Self.json($0, notation) }),
            "history": .array(report.history.map { Self.json($0, notation) }),
            "retired": .array(report.retired.map { Self.json($0, report) }),
            "replicas": .array(report.replicas.map { self.json($0, notation) }),
        ]
    }

    /// With the keys at its ends, where these lie inside item collections.
    private static func span(_ range: KeyRange, _ notation: KeyNotation) -> JSONValue {
        var json = Self.span(range)
        json["fromKey"] = Self.key(range.start, notation)
        json["toKey"] = Self.key(range.end, notation)
        return json
    }

    private static func key(_ boundary: KeyBoundary?, _ notation: KeyNotation) -> JSONValue {
        guard let boundary, !boundary.rest.isEmpty else { return .null }
        return .string(notation.text(of: boundary.bytes))
    }

    private func json(_ partition: PlacedPartition, _ notation: KeyNotation) -> JSONValue {
        var json = Self.span(partition.range, notation)
        json["id"] = .integer(partition.id.number)
        json["nodes"] = .array(partition.replicas.map { self.name($0.node) })
        guard let hot = self.turns.node.hot(partition.id) else { return json }
        json["hotForNs"] = .integer(self.now.since(hot.since))
        json["obstacle"] = hot.obstacle.map { .string($0.rawValue) } ?? .null
        return json
    }

    static func json(_ succession: Succession, _ notation: KeyNotation) -> JSONValue {
        var json = Self.span(succession.range, notation)
        json["kind"] = succession.isMerge ? "merge" : "split"
        json["parents"] = .array(succession.parents.map { .integer($0.number) })
        json["heirs"] = .array(succession.heirs.map { .integer($0.number) })
        json["at"] = Self.place(succession.boundary)
        json["atKey"] = Self.key(succession.boundary, notation)
        json["cause"] = .string("\(succession.cause)")
        json["phase"] = .string("\(succession.phase)")
        json["beganAtNs"] = .integer(succession.beganAt.nanoseconds)
        json["endedAtNs"] = succession.endedAt.map { .integer($0.nanoseconds) } ?? .null
        return json
    }

    private static func json(_ retired: RetiredPartition, _ report: CutReport) -> JSONValue {
        var json = Self.span(retired.range, report.notation)
        json["id"] = .integer(retired.id.number)
        json["retiredAtNs"] = .integer(retired.retiredAt.nanoseconds)
        let waits = [
            ("other regions", retired.owesRegions), ("indexes", retired.owesIndexes),
            ("triggers", !report.triggers.allSatisfy(retired.triggersDone.contains)),
        ]
        json["waitsFor"] = .array(waits.filter(\.1).map { .string($0.0) })
        return json
    }

    /// Rates are thousandths of capacity units a second.
    private func json(_ replica: CutReport.Replica, _ notation: KeyNotation) -> JSONValue {
        var json: JSONValue = [
            "id": .integer(replica.partition.number), "lead": replica.lead.map(Self.json) ?? .null,
        ]
        guard let meter = replica.meter, let span = self.turns.node.heatPeriod else { return json }
        let rate = { JSONValue.integer(Heat.rate(halfUnits: $0, in: span)) }
        json["reads"] = .integer(meter.heat(in: span).reads)
        json["writes"] = .integer(meter.heat(in: span).writes)
        json["othersMax"] = rate(meter.sketch.othersMax)
        json["keys"] = .array(
            meter.sketch.hottest.map { key, counter in
                [
                    "key": .string(notation.partitionText(of: key)), "most": rate(counter.count),
                    "least": rate(counter.count - counter.error),
                ]
            }
        )
        return json
    }

    private static func json(_ lead: CutReport.Lead) -> JSONValue {
        var json: JSONValue = [
            "term": .integer(lead.term), "items": .integer(lead.items),
            "bytes": .integer(lead.bytes), "hasShards": .bool(lead.hasShards),
            "hasConflicts": .bool(lead.hasConflicts),
        ]
        switch lead.middle {
        case .at(let boundary): json["middle"] = Self.place(boundary)
        case .nowhere(let obstacle): json["obstacle"] = .string(obstacle.rawValue)
        case nil: break
        }
        return json
    }
}
