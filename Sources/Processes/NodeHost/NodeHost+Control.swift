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
        ) { [unowned self] in
            self.server.respond(to: request.id, status: $0, contentType: .json, body: $1)
        }
        guard routes.checkControlHeader(isPresent: request.hasControlHeader) else { return }
        // The supervisor polls these two every second.
        routes.serveAsync(NodeAPI.changes, self.serveReplicationProgress)
        routes.serveAsync(NodeAPI.usage, reusing: &self.lastUsageRequest, self.reportUsage)
        guard !routes.hasMatched else { return }
        routes.serve(NodeAPI.status, self.reportStatus)
        routes.serve(NodeAPI.lag, self.reportReplicationLag)
        routes.serve(NodeAPI.conflicts, self.listConflicts)
        routes.serve(NodeAPI.transactions, self.reportTransactions)
        routes.serve(NodeAPI.triggers, self.reportTriggers)
        routes.serve(NodeAPI.streams, self.reportStreams)
        routes.serve(NodeAPI.rollShards, self.rollOverStreamShards)
        routes.serve(NodeAPI.advanceTTLSweep, self.advanceTTLSweep)
        if routes.query.contains(where: { $0.name == "partition" }) {
            routes.serve(NodeAPI.digestKeys, self.reportKeyDigests)
        } else {
            routes.serve(NodeAPI.digests, self.reportPartitionDigests)
        }
        routes.serve(NodeAPI.peek, self.readItemsUnmetered)
        routes.serve(NodeAPI.tables, self.describeTables(_:))
        routes.serve(NodeAPI.item, self.reportItemVersions(_:))
        routes.serve(NodeAPI.access, self.reportTableAccess(_:))
        routes.serve(NodeAPI.copies, self.reportReplicaHealth)
        routes.serve(NodeAPI.ring, self.reportHashRing)
        routes.serve(NodeAPI.reload, self.handleReloadRequest)
        routes.serve(NodeAPI.drain, self.drainLeadership)
        routes.serve(NodeAPI.partitions, self.reportPartitions)
        routes.serve(NodeAPI.findSplitPoint, self.findSplitPoint)
        routes.serve(NodeAPI.repartition, self.splitOrMerge)
        routes.serve(NodeAPI.resources, self.reportCapacitySettings)
        routes.serve(NodeAPI.suspendThrottling, self.suspendThrottling)
        routes.serve(NodeAPI.archive, self.advancePITRArchive)
        routes.serveAsync(NodeAPI.copy, self.checkpointStore)
        routes.serve(NodeAPI.reloadKeys, self.reloadKMSKeys)
        routes.serve(NodeAPI.logFinalStates, self.logFinalItemStates)
        routes.serve(NodeAPI.setLinks, self.setLinkFaults)
        routes.serve(NodeAPI.setClock, self.setClockSkew(_:))
        routes.serve(NodeAPI.setReplication, self.setReplicationFaults)
        routes.serve(NodeAPI.pending, self.listPendingChanges)
        routes.serveAsync(NodeAPI.deliver, self.deliverPendingChanges)
        routes.serve(NodeAPI.setDeliveryRules, self.setDuplicateDeliveryRules)
        routes.serve(NodeAPI.deliveryHits, self.reportDuplicateRuleHits)
        routes.serve(NodeAPI.setDisk, self.setDiskFault)
        routes.serve(NodeAPI.heal, self.healAllFaults)
        routes.serveAsync(NodeAPI.probe, self.probeLink)
        routes.serveAsync(NodeAPI.load, self.sendProbeBurst)
        routes.serve(NodeAPI.arrivals, self.reportProbeArrivals(of:))
        routes.rejectIfUnmatched()
    }

    private func handleReloadRequest(_: NoParameters) throws(APIError)
        -> NodeAPI.MembershipReloadResult
    {
        do throws(NodeHostError) {
            try self.reloadConfiguration()
        } catch {
            throw APIError(409, error.description)
        }
        return .init { $0.version = UInt64(self.membership.version) }
    }

    private func reloadKMSKeys(_: NoParameters) throws(APIError) -> Acknowledgment {
        guard self.loadKMSKeys() else { throw APIError(500, "cannot read the keys") }
        return Acknowledgment()
    }

    private func logFinalItemStates(_: NoParameters) throws(APIError) -> Acknowledgment {
        guard let applyLog = self.applyLog, self.disk.memoryUsage != nil else {
            throw APIError(409, "this node keeps no apply log")
        }
        do throws(StoreError) {
            try applyLog.appendFinalItemStates(of: self.core.node, from: self.disk.storage.items)
        } catch {
            throw APIError(500, error.message)
        }
        return Acknowledgment()
    }

    private func advanceTTLSweep(_ step: NodeAPI.TTLSweepStep) -> NodeAPI.TTLSweepStatus {
        let request = TTLSweepRequest(
            id: step.id,
            includesOtherRegions: step.includesOtherRegions,
            secondsAhead: UInt32(clamping: step.secondsAhead)
        )
        self.submitEvent(.advanceTTLSweep(request))
        return .init {
            $0.partitions = self.core.node.reporter.progress(ofTTLSweep: step.id).map { progress in
                .init {
                    ($0.table, $0.id) = (progress.table, progress.partition.number)
                    ($0.deleted, $0.complete) = (progress.deletedCount, progress.isComplete)
                }
            }
        }
    }

    // MARK: Faults

    private func setClockSkew(_ request: NodeAPI.ClockSkewRequest) throws(APIError)
        -> NodeAPI.WallClockReading
    {
        self.setClockSkew(to: try ClockSettings(request))
        return .init { $0.wallTimeNs = self.wallClock.now(monotonic: self.loop.now).nanoseconds }
    }

    private func setClockSkew(to settings: ClockSettings) {
        // Repeating the settings must not restart the drift.
        guard settings != self.wallClock.settings else { return }
        self.wallClock.setSkew(settings, monotonic: self.loop.now)
    }

    /// Sets all of the links, or none if one is invalid.
    private func setLinkFaults(_ request: NodeAPI.LinkFaultsRequest) throws(APIError)
        -> Acknowledgment
    {
        var links: [(from: NodeID, settings: LinkSettings)] = []
        for link in request.links ?? [] {
            guard let from = self.topology.node(named: link.from) else {
                throw APIError(400, "unknown node in 'from'")
            }
            links.append((from.id, try LinkSettings(link)))
        }
        for link in links { self.network.setLinkSettings(from: link.from, to: link.settings) }
        if let cut = request.outboundCut {
            self.network.blockOutbound(to: cut.compactMap { self.topology.node(named: $0)?.id })
        }
        return Acknowledgment()
    }

    private func setReplicationFaults(_ request: NodeAPI.PauseReplicationRequest) throws(APIError)
        -> NodeAPI.PauseReplicationResponse
    {
        let names = request.paused ?? []
        let regions = names.compactMap { self.topology.region(named: $0)?.id }
        guard regions.count == names.count else {
            throw APIError(400, "unknown region in 'paused'")
        }
        var tables: [TableReplicationPause] = []
        for pause in request.tables ?? [] {
            guard let region = self.topology.region(named: pause.to) else {
                throw APIError(400, "unknown region in 'tables'")
            }
            tables.append(TableReplicationPause(of: pause.table, to: region.id))
        }
        let denial: NodeEvent =
            switch request.denied ?? .named([]) {
            case .all: .deny(.all)
            case .named(let tables): .deny(.named(tables))
            }
        let feeds = NodeEvent.pauseFeeds(try self.parseFeedPauses(request))
        self.replicationFaultEvents = [
            .pauseReplication(to: regions), .pauseTables(tables), denial, feeds,
        ]
        for event in self.replicationFaultEvents { self.submitEvent(event) }
        return .init { $0.paused = names }
    }

    /// An agent calls this when it has lost its supervisor.
    private func healAllFaults(_: NoParameters) throws(APIError) -> NodeAPI.PauseReplicationResponse
    {
        for other in self.topology.nodes {
            let settings = self.topology.linkSettings(from: other.id, to: self.member.id)
            self.network.setLinkSettings(from: other.id, to: settings)
        }
        self.network.blockOutbound(to: [])
        self.setClockSkew(to: self.member.clock)
        self.setDiskFault(to: DiskFault())
        _ = try self.setDuplicateDeliveryRules(.init())
        return try self.setReplicationFaults(.init())
    }
}
