import Catalog
import EventLoop
import Glibc
import Groups
import HTTP
import Journaling
import NodeCore
import Primitives
import RocksStore
import Tables
import Topology

/// The node's control endpoints: JSON over HTTP on its own port, for the supervisor and for curl.
extension NodeHost {
    func control(_ request: ClientFront.ControlRequest) {
        let name = String(request.path.dropFirst("/_atoll/".count))
        if request.isPost, !request.hasControlHeader {
            return self.refuse(request, 403, "a POST needs the header 'x-atoll-control: 1'")
        }
        switch (request.isPost, name) {
        case (false, "status"): self.reply(request, self.status())
        case (false, "lag"): self.reply(request, self.lag())
        case (false, "changes"): self.reply(request, self.changes())
        case (false, "conflicts"): self.conflicts(request)
        case (false, "transactions"): self.reply(request, self.transactions())
        case (false, "triggers"): self.reply(request, self.triggers())
        case (false, "digest"): self.digest(request)
        case (false, "arrivals"): self.tellArrivals(request)
        case (false, "copies"): self.tellCopies(request)
        case (false, "ring"): self.tellRing(request)
        case (false, "partitions"): self.reply(request, self.partitions(request))
        case (false, "streams"): self.reply(request, self.streams())
        case (false, "usage"): self.tellUsage(request)
        case (false, "resources"): self.reply(request, self.resources())
        case (false, "access"): self.reply(request, self.access(request))
        case (true, _): self.change(request, name)
        default:
            self.refuse(
                request,
                404,
                "no such page; there are status, lag, changes, conflicts, transactions, streams, "
                    + "triggers, digest, arrivals, copies, ring, links, clock, replication, "
                    + "partitions, usage, resources, survey, reshape, shards, reload, relief, "
                    + "access, archive, copy, keys, peek, probe, load, heal and finals"
            )
        }
    }

    private func change(_ request: ClientFront.ControlRequest, _ name: String) {
        guard let body = try? JSONValue(parsing: request.body) else {
            return self.refuse(request, 400, "the body is not JSON")
        }
        switch name {
        case "links": self.setLinks(request, body)
        case "clock": self.setClock(request, body)
        case "replication": self.setPaused(request, body)
        case "heal": self.heal(request)
        case "relief": self.relieve(request, body)
        case "survey": self.survey(request, body)
        case "peek": self.peek(request, body)
        case "reshape": self.reshape(request, body)
        case "shards": self.rollShards(request, body)
        case "archive": self.tellArchive(request, body)
        case "copy": self.copyStore(request, body)
        case "reload": self.reload(request)
        case "keys": self.readKeys(request)
        case "probe": self.probe(request, body)
        case "load": self.load(request, body)
        case "finals": self.tellFinals(request)
        default: self.refuse(request, 404, "no such control: \(name)")
        }
    }

    private func reload(_ request: ClientFront.ControlRequest) {
        do throws(NodeHostError) {
            try self.reload()
            self.reply(request, ["version": .integer(self.charter.version)])
        } catch {
            self.refuse(request, 409, error.description)
        }
    }

    /// Writes what the replicas here hold into the apply log, as final states.
    private func tellFinals(_ request: ClientFront.ControlRequest) {
        guard let applyLog = self.applyLog, self.disk.memoryUsage != nil else {
            return self.refuse(request, 409, "this node keeps no apply log")
        }
        do throws(StoreError) {
            try applyLog.appendFinals(self.turns.node, self.disk.storage.items)
            self.reply(request, ["ok": true])
        } catch {
            self.refuse(request, 500, error.message)
        }
    }

    private func setClock(_ request: ClientFront.ControlRequest, _ body: JSONValue) {
        let settings: ClockSettings
        do throws(ControlFault) {
            settings = try ClockSettings(control: body)
        } catch {
            return self.refuse(request, 400, error.text)
        }
        // Told again what it is, a clock drifts on.
        if settings != self.wallClock.settings {
            self.wallClock.set(settings, monotonic: self.loop.now)
        }
        let wall = self.wallClock.now(self.loop.now)
        self.reply(request, ["wallTimeNs": .integer(wall.nanoseconds)])
    }

    /// Sets all links that are told, or none.
    private func setLinks(_ request: ClientFront.ControlRequest, _ body: JSONValue) {
        var links: [(from: NodeID, settings: LinkSettings)] = []
        for link in body["links"]?.array ?? [] {
            guard let from = self.topology.node(named: link["from"]?.string ?? "") else {
                return self.refuse(request, 400, "unknown node in 'from'")
            }
            do throws(ControlFault) {
                links.append((from.id, try LinkSettings(control: link)))
            } catch {
                return self.refuse(request, 400, error.text)
            }
        }
        for link in links { self.network.setLink(from: link.from, link.settings) }
        if let cut = body["outboundCut"]?.array {
            let nodes = cut.compactMap { self.topology.node(named: $0.string ?? "")?.id }
            self.network.setOutboundCut(nodes)
        }
        self.reply(request, ["ok": true])
    }

    private func setPaused(_ request: ClientFront.ControlRequest, _ body: JSONValue) {
        let names = (body["paused"]?.array ?? []).compactMap(\.string)
        let regions = names.compactMap { self.topology.region(named: $0)?.id }
        guard regions.count == names.count else {
            return self.refuse(request, 400, "unknown region in 'paused'")
        }
        var tables: [TablePause] = []
        for pause in body["tables"]?.array ?? [] {
            guard let table = pause["table"]?.string,
                let region = self.topology.region(named: pause["to"]?.string ?? "")
            else { return self.refuse(request, 400, "each of 'tables' needs 'table' and 'to'") }
            tables.append(TablePause(of: table, to: region.id))
        }
        self.take(.pauseReplication(to: regions))
        self.take(.pauseTables(tables))
        let denied = (body["denied"]?.array ?? []).compactMap(\.string)
        self.take(.deny(body["denied"] == "all" ? .all : .named(denied)))
        self.reply(request, ["paused": .array(names.map { .string($0) })])
    }

    /// Undoes all that faults have set, for an agent whose supervisor is gone.
    private func heal(_ request: ClientFront.ControlRequest) {
        for other in self.topology.nodes {
            let settings = self.topology.linkSettings(from: other.id, to: self.member.id)
            self.network.setLink(from: other.id, settings)
        }
        self.network.setOutboundCut([])
        if self.wallClock.settings != self.member.clock {
            self.wallClock.set(self.member.clock, monotonic: self.loop.now)
        }
        self.setPaused(request, [:])
    }

    // MARK: Reports

    private func status() -> JSONValue {
        let report = self.turns.node.status(now: Instant(nanoseconds: self.loop.now))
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
            "region": .string(self.topology.region(self.member.region).name),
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
                report.paused.map { .string(self.topology.region($0).name) }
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
        let offset = self.peerClocks.offset(of: peer.node, now: Instant(nanoseconds: self.loop.now))
        return [
            "node": self.name(peer.node), "connected": .bool(peer.isConnected),
            "clockOffsetNs": offset.map { .integer($0) } ?? .null,
            "lastHeardMs": .integer(peer.silence / 1_000_000),
        ]
    }

    private func json(_ table: NodeStatus.Table) -> JSONValue {
        var json: JSONValue = [
            "name": .string(table.name), "status": .string(table.status),
            "replicas": .array(table.replicas.map { .string(self.topology.region($0).name) }),
            "waitsFor": .array(table.awaited.map { .string(self.topology.region($0).name) }),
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
            "members": .array(partition.members.map { .string(self.topology.node($0.node).name) }),
        ]
    }

    func name(_ node: NodeID?) -> JSONValue {
        node.map { .string(self.topology.node($0).name) } ?? .null
    }

    static func fraction(_ partsPerMillion: UInt32) -> String {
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

    /// The value of one parameter of a query string, with %XX decoded.
    static func parameter(_ name: String, of query: String) -> String? {
        for pair in query.split(separator: "&") {
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, parts[0] == name else { continue }
            return PercentCoding.decoded(Array(parts[1].utf8)[...])
        }
        return nil
    }
}
