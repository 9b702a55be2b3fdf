import HTTP
import NodeCore
import Primitives
import Quorum
import Service
import Topology

/// Strong tables: how they stand, and when there can be none.
extension NodeHost {
    func json(_ report: StrongReport) -> JSONValue {
        let name = { (region: RegionID?) -> JSONValue in
            region.map { .string(self.topology.region($0).name) } ?? .null
        }
        let logs = report.logs.map { log -> JSONValue in
            guard let log else { return .null }
            guard case .shared(let log) = log else { return ["over": true] }
            return [
                "leader": name(log.leader), "term": .integer(log.term),
                "commit": .integer(log.commit), "applied": .integer(log.applied),
                "heard": self.names(log.heard), "level": .bool(log.isLevel),
            ]
        }
        return [
            "name": .string(report.name), "voters": self.names(report.voters),
            "witness": name(report.witness), "gone": self.names(report.gone),
            "leaving": self.names(report.leaving), "logs": .array(logs),
        ]
    }

    func names(_ regions: [RegionID]) -> JSONValue {
        .array(regions.map { .string(self.topology.region($0).name) })
    }

    /// Why a table cannot be made strong, or dissolved, yet: a node could not read of it.
    func refusal(ofStrong request: UpdateTableRequest) -> ServiceError? {
        let hasStrong = self.turns.node.features.format ?? 0 >= Formats.strongTables
        let deletes = (request.replicas + [request.witness].compactMap { $0 }).contains {
            $0 == .delete(region: $0.region)
        }
        guard request.isStrong || hasStrong && deletes else { return nil }
        let (format, lack) =
            request.isStrong
            ? (Formats.strongTables, "has no strong tables")
            : (Formats.survivors, "cannot dissolve strong tables safely")
        let older = self.topology.presentNodes.first { node in
            self.network.format(with: node.id).map { $0 < format } == true
        }
        return older.map {
            .validation(
                "Node \($0.name) runs an Atoll that \(lack); finish with: atoll cluster upgrade"
            )
        }
    }
}
