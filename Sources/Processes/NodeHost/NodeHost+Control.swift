import Catalog
import ControlAPI
import EventLoop
import HTTP
import Journaling
import NodeCore
import PartitionStore
import Primitives
import RaftGroups
import RocksStore
import Topology

/// Serves ``NodeAPI`` on the node's client port.
extension NodeHost {
    func serveControlRequest(_ request: NodeHTTPServer.ControlRequest) {
        var routes = RouteDispatcher(
            request.isPost ? .post : .get,
            request.path,
            query: ArraySlice(request.query.utf8),
            body: request.body
        ) { [unowned self] in self.server.respond(to: request.id, status: $0, contentType: .json, body: $1) }
        guard request.hasControlHeader || !request.isPost else {
            return routes.reject(APIError(403, "a POST needs the header 'x-atoll-control: 1'"))
        }
        // The supervisor polls these two every second.
        routes.serveLater(NodeAPI.changes, self.serveChanges)
        routes.serveLater(NodeAPI.usage, self.usage)
        guard !routes.hasMatched else { return }
        routes.serve(NodeAPI.status, self.status)
        routes.serve(NodeAPI.lag, self.lag)
        routes.serve(NodeAPI.conflicts, self.conflicts)
        routes.serve(NodeAPI.transactions, self.transactions)
        routes.serve(NodeAPI.triggers, self.triggers)
        routes.serve(NodeAPI.streams, self.streams)
        routes.serve(NodeAPI.rollShards, self.rollShards)
        if routes.query.contains(where: { $0.name == "partition" }) {
            routes.serve(NodeAPI.digestKeys, self.digestKeys)
        } else {
            routes.serve(NodeAPI.digests, self.digests)
        }
        routes.serve(NodeAPI.peek, self.peek)
        routes.serve(NodeAPI.tables, self.tables(_:))
        routes.serve(NodeAPI.item, self.item(_:))
        routes.serve(NodeAPI.access, self.accessReport(_:))
        routes.serve(NodeAPI.copies, self.replicaReport)
        routes.serve(NodeAPI.ring, self.ringReport)
        routes.serve(NodeAPI.reload, self.serveReload)
        routes.serve(NodeAPI.drain, self.drainLeadership)
        routes.serve(NodeAPI.partitions, self.partitions)
        routes.serve(NodeAPI.findSplitPoint, self.findSplitPoint)
        routes.serve(NodeAPI.repartition, self.splitOrMerge)
        routes.serve(NodeAPI.resources, self.resources)
        routes.serve(NodeAPI.archive, self.advanceArchive)
        routes.serveLater(NodeAPI.copy, self.copyStore)
        routes.serve(NodeAPI.reloadKeys, self.reloadKeys)
        routes.serve(NodeAPI.logFinalStates, self.logFinalStates)
        routes.serve(NodeAPI.setLinks, self.setLinks)
        routes.serve(NodeAPI.setClock, self.setClock(_:))
        routes.serve(NodeAPI.setReplication, self.setReplication)
        routes.serve(NodeAPI.pending, self.listPendingChanges)
        routes.serveLater(NodeAPI.deliver, self.deliverPending)
        routes.serve(NodeAPI.setDeliveryRules, self.setDeliveryRules)
        routes.serve(NodeAPI.deliveryHits, self.deliveryHits)
        routes.serve(NodeAPI.setDisk, self.setDisk)
        routes.serve(NodeAPI.heal, self.healAllFaults)
        routes.serveLater(NodeAPI.probe, self.probe)
        routes.serveLater(NodeAPI.load, self.sendBurst)
        routes.serve(NodeAPI.arrivals, self.arrivals(of:))
        routes.finish()
    }

    private func serveReload(_: NoParameters) throws(APIError) -> NodeAPI.Reloaded {
        do throws(NodeHostError) {
            try self.reload()
        } catch {
            throw APIError(409, error.description)
        }
        return .init { $0.version = UInt64(self.membership.version) }
    }

    private func reloadKeys(_: NoParameters) throws(APIError) -> Acknowledgment {
        guard self.readKeys() else { throw APIError(500, "cannot read the keys") }
        return Acknowledgment()
    }

    private func logFinalStates(_: NoParameters) throws(APIError) -> Acknowledgment {
        guard let applyLog = self.applyLog, self.disk.memoryUsage != nil else {
            throw APIError(409, "this node keeps no apply log")
        }
        do throws(StoreError) {
            try applyLog.appendFinalStates(of: self.core.node, from: self.disk.storage.items)
        } catch {
            throw APIError(500, error.message)
        }
        return Acknowledgment()
    }

    // MARK: Faults

    private func setClock(_ request: NodeAPI.ClockRequest) throws(APIError) -> NodeAPI.WallClock {
        self.setClock(to: try ClockSettings(request))
        return .init { $0.wallTimeNs = self.wallClock.now(self.loop.now).nanoseconds }
    }

    private func setClock(to settings: ClockSettings) {
        // Repeating the settings must not restart the drift.
        guard settings != self.wallClock.settings else { return }
        self.wallClock.set(settings, monotonic: self.loop.now)
    }

    /// Sets all of the links, or none if one is invalid.
    private func setLinks(_ request: NodeAPI.LinksRequest) throws(APIError) -> Acknowledgment {
        var links: [(from: NodeID, settings: LinkSettings)] = []
        for link in request.links ?? [] {
            guard let from = self.topology.node(named: link.from) else {
                throw APIError(400, "unknown node in 'from'")
            }
            links.append((from.id, try LinkSettings(link)))
        }
        for link in links { self.network.setLink(from: link.from, link.settings) }
        if let cut = request.outboundCut {
            self.network.setOutboundCut(cut.compactMap { self.topology.node(named: $0)?.id })
        }
        return Acknowledgment()
    }

    private func setReplication(_ request: NodeAPI.ReplicationRequest) throws(APIError)
        -> NodeAPI.Paused
    {
        let names = request.paused ?? []
        let regions = names.compactMap { self.topology.region(named: $0)?.id }
        guard regions.count == names.count else {
            throw APIError(400, "unknown region in 'paused'")
        }
        var tables: [TablePause] = []
        for pause in request.tables ?? [] {
            guard let region = self.topology.region(named: pause.to) else {
                throw APIError(400, "unknown region in 'tables'")
            }
            tables.append(TablePause(of: pause.table, to: region.id))
        }
        let denial: Event =
            switch request.denied ?? .named([]) {
            case .all: .deny(.all)
            case .named(let tables): .deny(.named(tables))
            }
        let feeds = Event.pauseFeeds(try self.feedPauses(request))
        self.replicationFaultEvents = [
            .pauseReplication(to: regions), .pauseTables(tables), denial, feeds,
        ]
        for event in self.replicationFaultEvents { self.submit(event) }
        return .init { $0.paused = names }
    }

    /// An agent calls this when it has lost its supervisor.
    private func healAllFaults(_: NoParameters) throws(APIError) -> NodeAPI.Paused {
        for other in self.topology.nodes {
            let settings = self.topology.linkSettings(from: other.id, to: self.member.id)
            self.network.setLink(from: other.id, settings)
        }
        self.network.setOutboundCut([])
        self.setClock(to: self.member.clock)
        self.setDisk(to: DiskFault())
        _ = try self.setDeliveryRules(.init())
        return try self.setReplication(.init())
    }
}
