import CommandKit
import ControlAPI
import DataModel
import DynamoAPI
import GlobalReplication
import JSON
import NodeCore
import Primitives
import Simulation

/// Runs a demo file on the database core in virtual time, with one node in each region.
@MainLoop final class SimulatedBackend: ScriptBackend {
    private let cluster: ScriptedCluster

    init(regions: [String]) {
        var plan = ClusterPlan(
            name: "demo",
            regions: regions,
            nodesPerRegion: 1,
            far: LinkSettings(latency: .microseconds(200))
        )
        plan.replicationFactor = 1
        plan.partitionsPerTable = 1
        self.cluster = ScriptedCluster(plan, seed: 1) { $0.isImmediate = true }
    }

    nonisolated static func decode(_ operation: String, _ body: JSONValue) throws(ServiceError)
        -> DynamoAPI.Operation
    {
        let target = Array("DynamoDB_20120810.\(operation)".utf8)
        let bytes = target + body.serialized()
        return try OperationDecoder.decode(
            target: target.indices,
            body: target.count..<bytes.count,
            in: bytes
        )
    }

    func send(_ operation: String, _ body: JSONValue, in region: Int, asClient: Bool)
        throws(ClusterError) -> SupervisorAPI.DynamoDBResponse
    {
        // Requests at one instant would get equal timestamps.
        if asClient { self.cluster.run(for: .microseconds(100)) }
        let reply: ScriptedCluster.Reply
        do throws(ServiceError) {
            reply = self.cluster.send(try Self.decode(operation, body), toNode: region)
        } catch {
            reply = .answered(.failure(error))
        }
        var response = SupervisorAPI.DynamoDBResponse()
        switch reply {
        case .answered(.success(let result, _)):
            response.body = JSONValue(encoded: ResponseEncoder.encode(result))
        case .answered(.failure(let error)):
            response.body = JSONValue(encoded: ResponseEncoder.encode(error))
            response.error = response.body.errorName
        default:
            throw ClusterError("the simulated cluster did not respond to \(operation)", hint: "")
        }
        return response
    }

    func pendingChanges(from region: Int) throws(ClusterError) -> [PendingChange] {
        let list = try? self.cluster.machines[region].process?.loop.node.reporter
            .pendingChanges(ChangeFilter(), limit: 1_000, now: self.cluster.now)
        guard let list, !list.hasMore else {
            throw ClusterError("the simulated cluster cannot list its changes", hint: "")
        }
        return list.changes.filter { $0.kind == .replication }.map { change in
            PendingChange {
                $0.id = change.id
                $0.table = change.table
                $0.destination = change.destination
                $0.key = JSONValue(encoded: ResponseEncoder.encode(change.key))
                $0.item =
                    change.item.map { JSONValue(encoded: ResponseEncoder.encode($0)) } ?? .null
                $0.writtenAtNs = change.timestamp.time
            }
        }
    }

    func deliver(_ ids: [String], from region: Int) throws(ClusterError) {
        var count: Int?
        self.cluster.observeFaultEffects {
            if case .delivered(_, let result) = $0 { count = (try? result.get().count) ?? 0 }
        }
        self.cluster.deliverEvent(.deliver(0, .ids(ids)), to: region)
        _ = self.cluster.run(within: .seconds(10)) { count != nil }
        guard count == ids.count else {
            throw ClusterError("the simulated cluster did not deliver a change", hint: "")
        }
    }

    func pauseReplication() {
        let regions = self.cluster.machines.indices
        for source in regions {
            for destination in regions where destination != source {
                _ = self.cluster.injectFault(.pauseReplication(from: source, to: destination))
            }
        }
    }

    func inject(_ fault: DemoScript.Fault) {
        guard let offset = fault.clockOffset else {
            preconditionFailure("a search keeps only clock faults")
        }
        _ = self.cluster.injectFault(.regionClock(region: fault.region, by: offset))
    }

    func healFaults() {
        preconditionFailure("the orders of a search have no heal")
    }

    func wait() { self.cluster.run(for: .milliseconds(20)) }
}

extension JSONValue {
    init(encoded bytes: [UInt8]) {
        guard let value = try? JSONValue(parsing: bytes) else {
            preconditionFailure("the core encodes valid JSON")
        }
        self = value
    }
}
