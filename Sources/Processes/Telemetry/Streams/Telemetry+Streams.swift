import ClusterProcesses
import CommandKit
public import ControlServer
import EventLoop
import HTTPClient
public import JSON

/// What operators see of streams, and how they steer them.
extension Telemetry {
    public func streams() async -> StreamCensus {
        var census = StreamCensus()
        let answers = await self.processes.askAll("/_atoll/streams", timeoutMilliseconds: 1_000)
        for (node, answer) in zip(self.processes.nodes, answers) {
            census.take(answer, of: node.region)
        }
        return census
    }

    /// How long shards may take to give way: longer than an election.
    private static let rollPatience: UInt64 = 10_000_000_000

    /// Has the open shards of a table's stream give way to the next, and waits until they have.
    ///
    /// `body` names a `table`, and perhaps a `region`.
    public func rollShards(_ body: JSONValue) async -> ControlAnswer {
        guard let table = body["table"]?.string else {
            return .error(400, "a table name is required")
        }
        let region = body["region"]?.string
        if let region, let error = self.cluster.unknown([region]) { return error }
        let census = await self.streams()
        if let silent = census.silent.first(where: { region == nil || $0 == region }) {
            return .error(
                409,
                "no node in \(silent) responds",
                hint: region == nil ? "Choose another region with --region." : "See atoll status."
            )
        }
        let open = census.openShards(of: table).filter { region == nil || $0.key == region }
        guard !open.isEmpty else {
            return .error(
                404,
                "table \(table) has no stream" + (region.map { " in \($0)" } ?? ""),
                hint: "List the streams: atoll streams"
            )
        }
        var left: [String: [UInt64: UInt64]] = [:]
        for (region, shards) in open {
            guard let shards else {
                return .error(
                    409,
                    "some shards of the stream of \(table) in \(region) are unavailable",
                    hint: "See atoll streams \(table), and atoll status."
                )
            }
            left[region] = shards
        }
        if let error = await self.roll(left, of: table) { return error }
        let rolled = left.sorted { $0.key < $1.key }.map { region, shards -> JSONValue in
            ["region": .string(region), "shards": .integer(shards.count)]
        }
        return ControlAnswer(200, ["table": .string(table), "rolled": .array(rolled)])
    }

    /// Tells leaders of these shards until none is open any more.
    ///
    /// - Returns: what went wrong, if anything.
    private func roll(
        _ shards: [String: [UInt64: UInt64]],
        of table: String
    ) async -> ControlAnswer? {
        var left = shards
        let end = self.cluster.loop.now + Self.rollPatience
        while !left.isEmpty {
            guard self.cluster.loop.now < end else {
                let count = left.values.reduce(0) { $0 + $1.count }
                let regions = left.keys.sorted().joined(separator: ", ")
                return .error(
                    409,
                    "\(Figures.count(count, "shard")) of \(table) did not roll over in \(regions)",
                    hint: "See atoll streams \(table), and atoll status."
                )
            }
            await self.tellToRoll(left)
            await self.cluster.loop.sleep(milliseconds: 20)
            let now = await self.streams().openShards(of: table)
            for (region, shards) in left {
                let open = (now[region] ?? nil) ?? shards
                left[region] = shards.filter { open[$0.key] == $0.value }
            }
            left = left.filter { !$0.value.isEmpty }
        }
        return nil
    }

    /// Tells every node of the regions, of which each knows what it leads.
    private func tellToRoll(_ shards: [String: [UInt64: UInt64]]) async {
        let requests = self.processes.nodes.filter(\.answers).compactMap {
            node -> HTTPClient.Request? in
            guard let own = shards[node.region] else { return nil }
            let roll = own.sorted { $0.key < $1.key }.map { shard -> JSONValue in
                [.integer(shard.key), .integer(shard.value)]
            }
            let body: JSONValue = ["roll": .array(roll)]
            return .init("POST", "/_atoll/shards", port: node.port, body: body)
        }
        _ = await self.cluster.http.gather(requests)
    }
}
