import Catalog
import EventLoop
import Glibc
import HTTP
import JSON
import Journaling
import NodeCore
import PartitionStore
import Primitives
import RaftGroups
import RocksStore
import Topology

/// The node's control endpoints: JSON over HTTP on its own port, for the supervisor and for curl.
extension NodeHost {
    func control(_ request: ClientFront.ControlRequest) {
        let name = String(request.path.dropFirst("/_atoll/".count))
        do throws(ControlFault) {
            let answer =
                request.isPost ? try self.order(name, request) : try self.report(name, request)
            if let answer { self.reply(request, answer) }
        } catch {
            self.refuse(request, error.status, error.text)
        }
    }

    /// Nil where it has answered by itself.
    private func report(_ name: String, _ request: ClientFront.ControlRequest) throws(ControlFault)
        -> JSONValue?
    {
        switch name {
        case "status": return self.status()
        case "lag": return self.lag()
        case "changes": return self.changes()
        case "conflicts": return try self.conflicts(request)
        case "transactions": return self.transactions()
        case "triggers": return self.triggers()
        case "digest": return try self.digest(request)
        case "arrivals": return try self.tellArrivals(request)
        case "copies": return self.copies(request)
        case "ring": return self.ring(request)
        case "partitions": return self.partitions(request)
        case "streams": return self.streams()
        case "usage": self.tellUsage(request)
        case "resources": return self.resources()
        case "access": return self.access(request)
        default:
            throw ControlFault(
                404,
                "no such route; expected status, lag, changes, conflicts, transactions, streams, "
                    + "triggers, digest, arrivals, copies, ring, links, clock, replication, "
                    + "partitions, usage, resources, survey, reshape, shards, reload, relief, "
                    + "access, archive, copy, keys, peek, probe, load, heal and finals"
            )
        }
        return nil
    }

    /// Nil where it answers by itself, once it is done.
    private func order(_ name: String, _ request: ClientFront.ControlRequest) throws(ControlFault)
        -> JSONValue?
    {
        guard request.hasControlHeader else {
            throw ControlFault(403, "a POST needs the header 'x-atoll-control: 1'")
        }
        guard let body = try? JSONValue(parsing: request.body) else {
            throw ControlFault(400, "the body is not JSON")
        }
        switch name {
        case "clock": return try self.setClock(body)
        case "replication": return try self.setPaused(body)
        case "heal": return try self.heal()
        case "relief": return try self.relieve(body)
        case "peek": return try self.peek(body)
        case "archive": return try self.tellArchive(body)
        case "reload": return try self.reloaded()
        case "links": try self.setLinks(body)
        case "survey": try self.survey(body)
        case "reshape": try self.reshape(body)
        case "shards": try self.rollShards(body)
        case "finals": try self.tellFinals()
        case "keys": guard self.readKeys() else { throw ControlFault(500, "cannot read the keys") }
        case "copy":
            try self.copyStore(request, body)
            return nil
        case "probe":
            try self.probe(request, body)
            return nil
        case "load":
            try self.load(request, body)
            return nil
        default: throw ControlFault(404, "no such control: \(name)")
        }
        return ["ok": true]
    }

    private func reloaded() throws(ControlFault) -> JSONValue {
        do throws(NodeHostError) {
            try self.reload()
        } catch {
            throw ControlFault(409, error.description)
        }
        return ["version": .integer(self.charter.version)]
    }

    /// Writes what the replicas here hold into the apply log, as final states.
    private func tellFinals() throws(ControlFault) {
        guard let applyLog = self.applyLog, self.disk.memoryUsage != nil else {
            throw ControlFault(409, "this node keeps no apply log")
        }
        do throws(StoreError) {
            try applyLog.appendFinals(self.turns.node, self.disk.storage.items)
        } catch {
            throw ControlFault(500, error.message)
        }
    }

    private func setClock(_ body: JSONValue) throws(ControlFault) -> JSONValue {
        self.setClock(to: try ClockSettings(control: body))
        return ["wallTimeNs": .integer(self.wallClock.now(self.loop.now).nanoseconds)]
    }

    private func setClock(to settings: ClockSettings) {
        // Told again what it is, a clock drifts on.
        guard settings != self.wallClock.settings else { return }
        self.wallClock.set(settings, monotonic: self.loop.now)
    }

    /// Sets all links that are told, or none.
    private func setLinks(_ body: JSONValue) throws(ControlFault) {
        var links: [(from: NodeID, settings: LinkSettings)] = []
        for link in body["links"]?.array ?? [] {
            guard let from = self.topology.node(named: link["from"]?.string ?? "") else {
                throw ControlFault(400, "unknown node in 'from'")
            }
            links.append((from.id, try LinkSettings(control: link)))
        }
        for link in links { self.network.setLink(from: link.from, link.settings) }
        if let cut = body["outboundCut"]?.array {
            let nodes = cut.compactMap { self.topology.node(named: $0.string ?? "")?.id }
            self.network.setOutboundCut(nodes)
        }
    }

    private func setPaused(_ body: JSONValue) throws(ControlFault) -> JSONValue {
        let names = (body["paused"]?.array ?? []).compactMap(\.string)
        let regions = names.compactMap { self.topology.region(named: $0)?.id }
        guard regions.count == names.count else {
            throw ControlFault(400, "unknown region in 'paused'")
        }
        var tables: [TablePause] = []
        for pause in body["tables"]?.array ?? [] {
            guard let table = pause["table"]?.string,
                let region = self.topology.region(named: pause["to"]?.string ?? "")
            else { throw ControlFault(400, "each of 'tables' needs 'table' and 'to'") }
            tables.append(TablePause(of: table, to: region.id))
        }
        let denied = (body["denied"]?.array ?? []).compactMap(\.string)
        self.replicationOrders = [
            .pauseReplication(to: regions), .pauseTables(tables),
            .deny(body["denied"] == "all" ? .all : .named(denied)),
        ]
        for order in self.replicationOrders { self.take(order) }
        return ["paused": .array(names.map { .string($0) })]
    }

    /// Undoes all that faults have set, for an agent whose supervisor is gone.
    private func heal() throws(ControlFault) -> JSONValue {
        for other in self.topology.nodes {
            let settings = self.topology.linkSettings(from: other.id, to: self.member.id)
            self.network.setLink(from: other.id, settings)
        }
        self.network.setOutboundCut([])
        self.setClock(to: self.member.clock)
        return try self.setPaused([:])
    }

    // MARK: Reports

    private func status() -> JSONValue {
        let report = self.turns.node.status(now: self.now)
        let usage = ProcessUsage.current()
        // Read one right after the other: their difference is what a clock is measured by.
        let now = self.loop.now
        let wall = self.wallClock.now(now)
        let clock: JSONValue = [
            "offsetNs": .integer(self.wallClock.settings.offsetNanoseconds),
            "driftPpm": .integer(self.wallClock.settings.driftPPM),
        ]
        let catalog: JSONValue = [
            "leader": self.name(report.catalogLeader), "term": .integer(report.catalogTerm),
            "version": .integer(self.turns.node.catalogVersion),
        ]
        return [
            "node": .string(self.member.name),
            "region": .string(self.region.name),
            "zone": .string(self.member.zone),
            "pid": .integer(getpid()),
            "incarnation": .integer(report.incarnation),
            "uptimeMs": .integer((now - self.startedAt) / 1_000_000),
            "wallTimeNs": .integer(wall.nanoseconds),
            "monotonicNs": .integer(now),
            "exactZeroNs": .integer(SkewedClock.exactZero(origin: self.loop.origin)),
            "residentBytes": .integer(usage.residentBytes),
            "storeBytes": self.storeBytes,
            "logBytes": .integer(self.disk.storage.journal.livingBytes),
            "cpuMicroseconds": .integer(usage.cpuNanoseconds / 1_000),
            "ready": .bool(report.isReady),
            "program": self.program,
            "applyLogError": self.applyLog?.failure.map { .string($0) } ?? .null,
            "traces": self.tracer?.status ?? .null,
            "disk": .string(self.diskWord),
            "diskError": self.stall.map { .string($0.message) } ?? .null,
            "clock": clock,
            "greatestStampNs": .integer(report.greatestStamp),
            "pausedReplication": .array(
                report.paused.map { self.name(ofRegion: $0) }
                    + report.pausedTables.map {
                        .string("\(self.topology.region($0.region).name) of \($0.table)")
                    }
            ),
            "catalog": catalog,
            "peers": .array(report.peers.map(self.json)), "unreached": self.unreached,
            "groups": [
                "total": .integer(report.groups), "leading": .integer(report.leading),
            ],
            "tables": .array(report.tables.map(self.json)),
            "strongTables": .array(report.strongTables.map(self.json)),
            "ring": .array(
                report.ring.map { share in
                    [
                        "node": self.name(share.node),
                        "share": .number(Self.fraction(share.partsPerMillion)),
                    ]
                }
            ),
        ]
    }

    /// The nodes of all regions to which it has no stream.
    private var unreached: JSONValue {
        let others = self.topology.presentNodes.filter { $0.id != self.member.id }
        return .array(
            others.filter { !self.network.isConnected(to: $0.id) }.map { .string($0.name) }
        )
    }

    var diskWord: String {
        switch self.stall {
        case nil: "ok"
        case .noSpace: "full"
        case .io, .corrupt: "fails"
        }
    }

    /// The part of the resident memory that the database fills up to its limits.
    private var storeBytes: JSONValue {
        guard let usage = self.disk.memoryUsage else { return .null }
        return [
            "memtables": .integer(usage.memtables), "blockCache": .integer(usage.blockCache),
            "tableReaders": .integer(usage.tableReaders),
        ]
    }

    private func json(_ peer: NodeStatus.Peer) -> JSONValue {
        let offset = self.peerClocks.offset(of: peer.node, now: self.now)
        return [
            "node": self.name(peer.node), "connected": .bool(peer.isConnected),
            "clockOffsetNs": offset.map { .integer($0) } ?? .null,
            "lastHeardMs": .integer(peer.silence / 1_000_000),
        ]
    }

    private func json(_ table: NodeStatus.Table) -> JSONValue {
        var json: JSONValue = [
            "name": .string(table.name), "status": .string(table.status),
            "replicas": self.names(table.replicas),
            "waitsFor": self.names(table.awaited),
            "partitions": .array(
                table.partitions.enumerated().map { self.json($0.element, place: $0.offset + 1) }
            ),
        ]
        if table.timeLeft != nil || table.isInaccessible {
            json["denial"] = [
                "leftMs": table.timeLeft.map { .integer($0 / 1_000_000) } ?? .null,
                "isStrong": .bool(table.isInaccessible),
            ]
        }
        return json
    }

    /// `place` is the partition's in its table; its id is that of a group of the region.
    private func json(_ partition: NodeStatus.Partition, place: Int) -> JSONValue {
        [
            "id": .integer(partition.id.number), "place": .integer(place),
            "leader": self.name(partition.leader),
            "role": .string(partition.role), "term": .integer(partition.term),
            "commit": .integer(partition.commit), "applied": .integer(partition.applied),
            "items": .integer(partition.items), "bytes": .integer(partition.bytes),
            "tombstones": .integer(partition.tombstones),
            "members": .array(partition.members.map { self.name($0.node) }),
        ]
    }

    func name(_ node: NodeID?) -> JSONValue {
        node.map { .string(self.topology.node($0).name) } ?? .null
    }

    func name(ofRegion region: RegionID?) -> JSONValue {
        region.map { .string(self.topology.region($0).name) } ?? .null
    }

    func names(_ regions: [RegionID]) -> JSONValue { .array(regions.map(self.name(ofRegion:))) }

    private static func fraction(_ partsPerMillion: UInt32) -> String {
        let digits = String(partsPerMillion + 10_000_000).dropFirst(2)
        return partsPerMillion >= 1_000_000 ? "1" : "0.\(digits)"
    }

    // MARK: Answers

    func reply(_ request: ClientFront.ControlRequest, _ value: JSONValue) {
        self.front.answer(request.id, status: 200, .json, value.serialized())
    }

    func refuse(_ request: ClientFront.ControlRequest, _ status: Int, _ text: String) {
        let body: JSONValue = ["error": .string(text)]
        self.front.answer(request.id, status: status, .json, body.serialized())
    }

}

extension ClientFront.ControlRequest {
    func number(_ name: String) -> UInt64? { self.parameter(name).flatMap { UInt64($0) } }

    /// The value of one parameter of the query, with %XX decoded.
    func parameter(_ name: String) -> String? {
        for pair in self.query.split(separator: "&") {
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, parts[0] == name else { continue }
            return PercentCoding.decoded(Array(parts[1].utf8)[...])
        }
        return nil
    }
}
