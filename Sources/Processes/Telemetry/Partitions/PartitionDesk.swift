public import ClusterProcesses
public import CommandKit
public import ControlServer
import EventLoop
import HTTP
import HTTPClient
public import JSON

/// What the control API does for `atoll partitions`.
@MainLoop public struct PartitionDesk {
    public let processes: Processes
    private var cluster: ClusterContext { self.processes.cluster }

    /// How long a split or a merge may take to begin: longer than an election.
    private static let patience: UInt64 = 15_000_000_000

    /// `GET /v1/partitions`.
    public func list(table: String?, region: String?) async -> ControlAnswer {
        if let region, let error = self.cluster.unknown([region]) { return error }
        let regions = await self.look(table: table, region: region)
        let silent = regions.filter { $0.latest == nil }.map(\.region)
        let tables = regions.flatMap(\.json)
        if let table, tables.isEmpty, silent.isEmpty { return Self.missing(table, region) }
        let latest = regions.compactMap(\.latest).first
        return ControlAnswer(
            200,
            [
                "tables": .array(tables), "silent": .array(silent.map { .string($0) }),
                "limits": latest?["limits"] ?? .null, "periodNs": latest?["periodNs"] ?? .null,
            ]
        )
    }

    /// `POST /v1/partitions/split` and `…/merge`: answers once it has begun, and with 202 while the
    /// middle of a large partition is still looked for.
    public func reshape(_ wish: JSONValue, isMerge: Bool) async -> ControlAnswer {
        guard let table = wish["table"]?.string else {
            return .error(400, "a table name is required")
        }
        guard ["partition", "key", "at"].count(where: { wish[$0] != nil }) == 1 else {
            let ways = isMerge ? "--partition and --key" : "--partition, --key and --at"
            let hint = "List the partitions: atoll partitions \(table)"
            return .error(400, "specify the partition with exactly one of \(ways)", hint: hint)
        }
        let region = wish["region"]?.string
        if let region, let error = self.cluster.unknown([region]) { return error }
        let key = (wish["at"] ?? wish["key"])?.string
        let end = self.cluster.loop.now + Self.patience
        var wish = wish
        while true {
            let regions = await self.look(table: table, region: region, key: key)
            // Past one that is silent the next would be split, which nobody has asked for.
            guard let census = regions.first(where: { $0.latest == nil || !$0.tables.isEmpty })
            else { return Self.missing(table, region) }
            guard census.latest != nil else {
                return .error(
                    503,
                    "no node in \(census.region) responds",
                    hint: "See atoll status."
                )
            }
            let isLate = self.cluster.loop.now >= end
            switch ReshapeOrder(wish, isMerge: isMerge, census) {
            case .refuse(let status, let text, let hint):
                if status != 503 || isLate { return .error(status, text, hint: hint) }
            case .survey(let partition, let node):
                // Meanwhile others may split, and its place be another's.
                wish["id"] = .integer(partition)
                if isLate {
                    return ControlAnswer(202, ["surveying": true, "id": .integer(partition)])
                }
                _ = await self.post("survey", ["partition": .integer(partition)], to: node)
            case .propose(let parents, let at):
                return await self.propose(parents, at: at, of: table, census)
            }
            await self.cluster.loop.sleep(milliseconds: 50)
        }
    }

    /// Asks the leader of the catalog until the succession shows there, or it is refused.
    private func propose(
        _ parents: [UInt64],
        at: String?,
        of table: String,
        _ census: PartitionCensus
    ) async -> ControlAnswer {
        let parents = JSONValue.array(parents.map { .integer($0) })
        let order: JSONValue = ["parents": parents, "at": at.map { .string($0) } ?? .null]
        let end = self.cluster.loop.now + Self.patience
        let former = Self.successions(census).map { $0["heirs"] }
        var census = census
        var wasProposed = false
        while self.cluster.loop.now < end {
            let answer = await self.post(
                "reshape",
                order,
                to: census.latest?["catalogLeader"]?.string
            )
            wasProposed = wasProposed || answer?.status == 200
            await self.cluster.loop.sleep(milliseconds: 20)
            census = await self.look(table: table, region: census.region).first ?? census
            // What this one proposed a moment ago stands in the way of itself.
            let begun = Self.successions(census).first {
                $0["parents"] == parents && !former.contains($0["heirs"])
            }
            if wasProposed, let begun {
                return ControlAnswer(200, ["region": .string(census.region), "succession": begun])
            }
            if answer?.status == 409, let reason = answer?.json?["error"]?.string {
                let hint = "See atoll partitions \(table) --region \(census.region)"
                return .error(409, "cannot \(at == nil ? "merge" : "split"): \(reason)", hint: hint)
            }
        }
        return .error(
            503,
            "the catalog of \(census.region) did not confirm the request; it may still take effect",
            hint: "See atoll status, and atoll partitions \(table)"
        )
    }

    private static func successions(_ census: PartitionCensus) -> [JSONValue] {
        census.tables.flatMap { $0.list("underWay") + $0.list("history") }
    }

    private func post(_ page: String, _ body: JSONValue, to name: String?) async -> HTTPAnswer? {
        guard let node = self.processes.nodes.first(where: { $0.name == name }) else { return nil }
        let request = HTTPClient.Request("POST", "/_atoll/" + page, port: node.port, body: body)
        return try? await self.cluster.http.send(request).get()
    }

    /// One region, or all in the order of the topology.
    private func look(table: String?, region: String?, key: String? = nil) async
        -> [PartitionCensus]
    {
        let query = [("table", table), ("key", key)].compactMap { name, value in
            value.map { "\(name)=\(PercentCoding.encoded($0))" }
        }
        let nodes = self.processes.nodes
        let answers = await self.processes.askAll(
            "/_atoll/partitions?" + query.joined(separator: "&")
        )
        return self.cluster.regionNames.filter { region == nil || $0 == region }
            .map { region in
                let heard = zip(nodes, answers).filter { $0.0.region == region }
                    .compactMap { node, answer in answer.map { (node: node.name, answer: $0) } }
                return PartitionCensus(region: region, heard)
            }
    }

    private static func missing(_ table: String, _ region: String?) -> ControlAnswer {
        let text = "there is no table \(table)" + (region.map { " in \($0)" } ?? "")
        return .error(404, text, hint: "List the tables: atoll status")
    }
}
