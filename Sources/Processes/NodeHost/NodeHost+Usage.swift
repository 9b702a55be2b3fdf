import DynamoAPI
import EventLoop
import HTTP
import JSON
import NodeCore
import Primitives
import Topology

/// What was used, and what may be, as JSON.
extension NodeHost {
    /// `?boot=B&through=N` says which pages have arrived; `&keys=1` ends the count of keys too.
    func tellUsage(_ request: ClientFront.ControlRequest) {
        if request.number("boot") == self.startedAt {
            self.usagePages.drop(through: request.number("through") ?? 0)
        }
        if self.usagePages.hasRoom {
            self.usagePages.add(
                self.turns.node.takeUsage(withKeys: request.number("keys") == 1),
                self.front.takeRequests(),
                regionName: { self.topology.region($0).name },
                tableName: { self.turns.node.tableName(of: $0) }
            )
        }
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("boot", self.startedAt)
        writer.member("catalogVersion", self.turns.node.catalogVersion)
        let shares = self.turns.node.backfillShares(now: self.now)
        writer.objects("backfills", shares) { writer, share in
            writer.member("table", share.table)
            writer.member("index", share.index)
            writer.member("millionths", share.millionths)
        }
        writer.array("pages", self.usagePages.texts) { writer, text in
            writer.separate()
            writer.verbatim(text)
        }
        writer.endObject()
        self.front.answer(request.id, status: 200, .json, writer.bytes)
    }

    func resources() -> JSONValue {
        [
            "catalogVersion": .integer(self.turns.node.catalogVersion),
            "resources": .array(self.turns.node.resourceReports().map(Self.json)),
        ]
    }

    private static func json(_ report: ResourceReport) -> JSONValue {
        let capacity = report.capacity
        let terms = { (provisioned: UInt64, warm: UInt64, maximum: Int?) -> JSONValue in
            [
                "provisioned": .integer(provisioned), "warm": .integer(warm),
                "maximum": maximum.map { .integer($0) } ?? .null,
            ]
        }
        let texts = { (texts: [String]) in JSONValue.array(texts.map { .string($0) }) }
        let (provisioned, warm, maxima) = (capacity.provisioned, capacity.warm, capacity.maxima)
        return [
            "table": .string(report.table),
            "index": report.index.map { .string($0) } ?? .null,
            "status": .string(report.status),
            "isOnDemand": .bool(capacity.mode == .payPerRequest),
            "reads": terms(provisioned.readUnits, warm.readUnits, maxima.readUnitsMax),
            "writes": terms(provisioned.writeUnits, warm.writeUnits, maxima.writeUnitsMax),
            "class": report.tableClass == .standard ? "STANDARD" : "STANDARD_INFREQUENT_ACCESS",
            "isGlobal": .bool(report.isGlobal),
            "streamLabel": report.streamLabel.map { .string($0) } ?? .null,
            "partitionKey": texts(report.partitionKey),
            "sortKey": texts(report.sortKey),
            "insightRules": texts(report.insightRules),
        ]
    }
}
