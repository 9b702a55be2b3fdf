import DynamoAPI
import GlobalConsensus
import JSON
import NodeCore
import Primitives
import Topology

/// Strong tables: how they stand, and when there can be none.
extension NodeHost {
    func json(_ report: StrongReport) -> JSONValue {
        let logs = report.logs.map { log -> JSONValue in
            guard let log else { return .null }
            guard case .shared(let log) = log else { return ["over": true] }
            return [
                "leader": self.name(ofRegion: log.leader), "term": .integer(log.term),
                "commit": .integer(log.commit), "applied": .integer(log.applied),
                "heard": self.names(log.heard), "level": .bool(log.isLevel),
            ]
        }
        return [
            "name": .string(report.name), "voters": self.names(report.voters),
            "witness": self.name(ofRegion: report.witness), "gone": self.names(report.gone),
            "leaving": self.names(report.leaving), "logs": .array(logs),
        ]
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
            ? (Formats.strongTables, "does not support MRSC tables")
            : (Formats.survivors, "cannot convert an MRSC table to a single Region")
        return self.refusal(below: format, lack, among: self.topology.presentNodes)
    }

    /// Names the first of some nodes that has agreed on an earlier format, and what it lacks.
    func refusal(below format: UInt16, _ lack: String, among nodes: [Topology.Node])
        -> ServiceError?
    {
        let older = nodes.first { self.network.format(with: $0.id) ?? format < format }
        return older.map {
            .validation(
                "Node \($0.name) runs an Atoll that \(lack); finish with: atoll cluster upgrade"
            )
        }
    }
}
