import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import FaultModel
import Primitives
import Telemetry
import UserText

/// Finds the node that the target `leader` stands for.
@MainLoop struct LeaderLookup {
    let leader: FaultSpec.LeaderTarget
    let processes: ClusterProcessManager
    private var cluster: ClusterContext { self.processes.cluster }

    /// Long enough for an election.
    private static let timeout: Nanoseconds = .seconds(5)

    /// Returns the index of the node, and waits for an election if the partition has no leader.
    func findLeaderNode() async throws(FaultError) -> Int {
        let deadline = self.cluster.loop.now + Self.timeout
        while true {
            let (region, table) = try await self.findTable()
            let key = try self.formatKey(form: table.keyForm)
            let summary = await self.fetchPartitionSummary(of: region, key: key)
            if let table = summary.tables.first(where: { $0.index == nil }),
                let name = summary.leader(of: try self.findPartition(of: table))?.node,
                let node = self.processes.members.first(where: { $0.name == name })
            {
                return node.index
            }
            guard self.cluster.loop.now < deadline else {
                throw FaultError(
                    "the partition has no leader in \(region)",
                    hint: "Check its replicas: atoll ring"
                )
            }
            await self.cluster.loop.sleep(milliseconds: 50)
        }
    }

    private func findTable() async throws(FaultError) -> (String, NodeAPI.PartitionsResponse.Table)
    {
        if let region = self.leader.region {
            _ = try FaultTargetResolver(self.cluster.topology, dax: []).resolveRegion(region)
        }
        for region in self.leader.region.map({ [$0] }) ?? self.cluster.regionNames {
            let summary = await self.fetchPartitionSummary(of: region, key: nil)
            // Skipping a silent region would aim the fault at an unintended one.
            guard summary.latest != nil else {
                throw FaultError(
                    "cannot find the leader: no node in \(region) responds",
                    hint: "Choose another region: --region REGION"
                )
            }
            if let table = summary.tables.first(where: { $0.index == nil }) {
                return (region, table)
            }
        }
        throw FaultError(
            "there is no table \(TextEscaper.escapeForTerminal(self.leader.table))"
                + (self.leader.region.map { " in \($0)" } ?? ""),
            hint: "List the tables: atoll tables"
        )
    }

    private func fetchPartitionSummary(of region: String, key: String?) async
        -> RegionPartitionSummary
    {
        let nodes = self.processes.members.filter { $0.region == region && $0.shouldRespond }
        let request = NodeAPI.PartitionsRequest { ($0.table, $0.key) = (self.leader.table, key) }
        let results = await self.cluster.http.sendAll(
            nodes.map { NodeAPI.partitions.makeRequest(request, port: $0.port) }
        )
        let responses = zip(nodes, results).compactMap { node, result in
            NodeAPI.partitions.decodeResponse(result).map { (node: node.name, response: $0) }
        }
        return RegionPartitionSummary(region: region, responses)
    }

    /// Converts `pk=tea,sk=1` to the nodes' notation `tea|1`; `form` is like `pk or pk|sk`.
    private func formatKey(form: String) throws(FaultError) -> String? {
        guard let text = self.leader.key else { return nil }
        let values = Self.parseKeyValues(in: text)
        let first = values.first { form == $0.key || form.hasPrefix("\($0.key) or \($0.key)|") }
        let sort = values.first { form.hasSuffix("|\($0.key)") }
        let ordered = [first?.value, sort?.value].compactMap { $0 }
        guard first != nil, ordered.count == values.count else {
            let names = String(form.map { $0 == "|" ? "," : $0 })
            throw FaultError(
                "--key \(TextEscaper.escapeForTerminal(text)) does not name the table's key",
                hint:
                    "Write NAME=VALUE for \(TextEscaper.escapeForTerminal(names))."
            )
        }
        let escapes: [Character: String] = ["%": "%25", "|": "%7C"]
        return ordered.map { $0.map { escapes[$0] ?? String($0) }.joined() }.joined(separator: "|")
    }

    /// Splits `NAME=VALUE,…`, where a backslash escapes a character; empty if it is malformed.
    private static func parseKeyValues(in text: String) -> [String: String] {
        var (terms, rest) = ([""], text[...])
        while let character = rest.popFirst() {
            guard character != "," else {
                terms.append("")
                continue
            }
            terms[terms.count - 1].append(character == "\\" ? rest.popFirst() ?? "\\" : character)
        }
        var values: [String: String] = [:]
        for parts in terms.map({ $0.split(separator: "=", maxSplits: 1) }) {
            guard parts.count == 2 else { return [:] }
            values[String(parts[0].drop { $0 == " " })] = String(parts[1])
        }
        return values
    }

    private func findPartition(of table: NodeAPI.PartitionsResponse.Table) throws(FaultError)
        -> UInt64
    {
        guard let key = self.leader.key else {
            if table.partitions.count == 1 { return table.partitions[0].id }
            throw FaultError(
                "\(table.table) has \(table.partitions.count) partitions, each with its own leader",
                hint: "Choose one by a key: --key NAME=VALUE"
            )
        }
        guard let position = table.place,
            let found = table.partitions.last(where: { $0.from <= position })
        else {
            throw FaultError(
                "--key \(TextEscaper.escapeForTerminal(key)) does not match "
                    + "the types of the table's key",
                hint: "Write numbers in decimal, and binaries in hexadecimal."
            )
        }
        return found.id
    }
}
