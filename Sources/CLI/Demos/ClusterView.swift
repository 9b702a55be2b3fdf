import CommandKit
import ControlAPI
import JSON
import TemporaryClusters

/// Reads the cluster's state, and renders it as a demo's regions or as its table's partitions.
@MainLoop struct ClusterView {
    let demo: Demo
    let cluster: TestClusterHandle
    let runner: ActionRunner
    let style: TextStyle

    /// Returns the current picture; `mark` annotates one reading.
    func lines(_ scope: Scope, mark: JSONValue = .null) async -> [String] {
        if let key = self.demo.file["ring"]?.string { return await self.partitions(marking: key) }
        var regions: [Picture.Region] = []
        for (region, place) in Demo.locations.prefix(min(2, self.demo.regions.count)) {
            var scope = scope
            scope["in"] = .string(region)
            var rows: [Picture.Row] = []
            for reading in self.demo.file["readings"]?.members ?? [] {
                var row = await self.row(reading, in: scope)
                if mark["in"]?.string == region, mark["reading"]?.string == reading.name {
                    row.warning = mark["text"]?.string
                }
                rows.append(row)
            }
            regions.append(.init(region, place: place, rows: rows))
        }
        var picture = Picture(left: regions[0], right: regions.dropFirst().first)
        picture.show(faults: (try? await self.cluster.call(SupervisorAPI.faults).faults) ?? [])
        if picture.link.fault != nil {
            picture.show(lag: (try? await self.cluster.call(SupervisorAPI.lag).lag) ?? [])
        }
        return picture.lines(self.style)
    }

    private func row(_ reading: JSONValue.Member, in scope: Scope) async -> Picture.Row {
        var scope = scope
        do {
            let outcome = try await self.runner.run([reading.value], in: &scope)
            return .init(reading.name, value: outcome.value.int)
        } catch {
            let isMissing = error.message.contains("ResourceNotFoundException")
            return .init(reading.name, value: nil, warning: isMissing ? "no table" : "unavailable")
        }
    }

    /// Renders a row for each partition and a column for each node.
    private func partitions(marking key: String) async -> [String] {
        let ring = try? await self.cluster.call(SupervisorAPI.ring)
        guard let ring, let partitions = ring.tables?.first?.partitions else {
            return ["No node responds, so the partitions are unknown."]
        }
        let location = try? await self.cluster.call(
            SupervisorAPI.locate,
            .init { ($0.table, $0.key) = (Demo.table, key) }
        )
        let home = location?.regions.first?.partitions.first?.id
        var table = ReportTable(indent: 0)
        let names = ring.nodes.map { "node " + $0.name.dropFirst(ring.region.count + 1) }
        table.addRow((["partition"] + names + ["writes/s", "key"]).map(TableCell.dim))
        for partition in partitions {
            let roles = ring.nodes.map { node -> TableCell in
                guard partition.nodes.contains(node.name) else { return .dim("·") }
                guard node.state == "up" else { return .bad(node.state) }
                return partition.leader == node.name ? .good("LEADER") : .plain("follower")
            }
            let load = TableCell.number(partition.writeUnitsMin.map { "\($0)" } ?? "–")
            let marker = TableCell.warning(partition.id == home ? "◀ \(key)" : "")
            table.addRow([.number("\(partition.place)")] + roles + [load, marker])
        }
        return table.rendered(self.style).split(separator: "\n").map(String.init)
    }
}
