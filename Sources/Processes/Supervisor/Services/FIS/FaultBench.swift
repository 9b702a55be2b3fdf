import CommandKit
import FISService
import HTTPClient
import JSON
import Primitives
import Topology

/// What experiments need of a cluster: what there is to break, and the faults of `atoll fault`.
@MainLoop struct FaultBench {
    private unowned let fleet: Supervisor

    init(of fleet: Supervisor) { self.fleet = fleet }

    /// No fault is injected or healed any more.
    var isClosed: Bool { self.fleet.isStopping }

    // MARK: What there is

    func inventory(of region: String, withTables: Bool) async throws(FaultError) -> Inventory {
        let zones = self.fleet.members.filter { $0.region == region }.map { region + $0.node.zone }
        var inventory = Inventory(
            region: region,
            among: self.fleet.regionNames,
            zones: Set(zones).sorted()
        )
        guard withTables else { return inventory }
        // Nodes are asked, not the endpoint: that may be broken, and counts who asks.
        for node in self.fleet.members where node.region == region && node.answers {
            guard let tables = await self.globalTables(at: node.port, in: region) else { continue }
            inventory.globalTables = tables
            return inventory
        }
        throw FaultError("cannot list tables: no node in \(region) responds")
    }

    private func globalTables(
        at port: UInt16,
        in region: String
    ) async -> [(name: String, tags: [Tag])]? {
        let answer = await self.fleet.http.send(.status(of: port, timeoutMilliseconds: 10_000))
        guard let status = try? answer.get().json, status["ready"]?.bool == true else { return nil }
        var tables: [(name: String, tags: [Tag])] = []
        for table in status.list("tables")
        where table.list("replicas").count > 1 && table["status"]?.string != "DELETING" {
            let name = table["name"]?.string ?? ""
            guard let tags = await self.tags(of: name, in: region) else { return nil }
            tables.append((name, tags))
        }
        return tables
    }

    /// Nil when no node tells; a table that comes or goes just now has none.
    private func tags(of table: String, in region: String) async -> [Tag]? {
        let questions = RegionQuestions(fleet: self.fleet)
        var question: JSONValue = ["ResourceArn": .string(Inventory.arn(of: table, in: region))]
        var tags: [Tag] = []
        repeat {
            guard let page = await questions.ask("ListTagsOfResource", question, in: region),
                [nil, "ResourceNotFoundException"].contains(page.errorName)
            else { return nil }
            tags += page.list("Tags").map {
                Tag($0["Key"]?.string ?? "", $0["Value"]?.string ?? "")
            }
            question["NextToken"] = page["NextToken"]
        } while question["NextToken"] != nil
        return tags
    }

    // MARK: Faults

    /// Returns when the fault is verified; it starts only if `isWanted` returns true then.
    func inject(
        _ disruption: Disruption,
        lasting span: Nanoseconds,
        isWanted: @escaping @MainLoop () -> Bool
    ) async throws(FaultError) -> ActiveFault {
        var json = Self.request(disruption)
        json["forMs"] = .integer(max(1, span / 1_000_000))
        // FIS keeps its own time.
        json["isUnscaled"] = true
        return try await self.fleet.scheduler.inject(json, isWanted: isWanted)
    }

    func heal(_ fault: ActiveFault) async { _ = await self.fleet.scheduler.heal([fault]) }

    private static func request(_ disruption: Disruption) -> JSONValue {
        let texts = { (texts: [String]) in JSONValue.array(texts.map { .string($0) }) }
        switch disruption {
        case .pauseReplication(let tables, let region):
            return ["kind": "pause-replication", "a": .string(region), "tables": texts(tables)]
        case .silence(let region):
            return ["kind": "endpoint", "region": .string(region), "shape": "silent"]
        case .isolate(let zone): return ["kind": "partition", "a": .string(zone), "b": "rest"]
        case .cut(let one, let other):
            return ["kind": "partition", "a": .string(one), "b": .string(other)]
        case .errors(let plan, let region):
            var json: JSONValue = [
                "kind": "endpoint", "region": .string(region), "shape": "errors",
                "error": .string(plan.error), "operations": texts(plan.operations),
                "sharePpm": .integer(plan.percentage * 10_000),
            ]
            json["table"] = plan.table.map { .string($0) }
            return json
        }
    }
}
