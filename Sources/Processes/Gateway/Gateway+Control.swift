import ControlAPI
import EventLoop
import HTTP
import OperatingSystem
import RequestFaults
import Tracing

/// Serves ``GatewayAPI``, on the shared port only.
extension Gateway {
    func serveControlRequest(_ client: ClientConnection) {
        var routes = RouteDispatcher(client.method, client.path, query: [], body: client.body) {
            client.respond(status: $0, contentType: .json, body: $1)
        }
        guard routes.checkControlHeader(isPresent: client.isControl) else { return }
        routes.serve(GatewayAPI.status, self.gatewayStatus(_:))
        routes.serve(GatewayAPI.usage) { _ in self.errorCounts.makeUsageReport(now: self.loop.now) }
        routes.serve(GatewayAPI.setEndpoint, self.setEndpointFaults)
        routes.serveAsync(GatewayAPI.setRequestRules, self.setRequestRules)
        routes.serve(GatewayAPI.requestHits) { _ in
            FaultRuleStatusList { $0.rules = self.rules.statuses }
        }
        routes.serve(GatewayAPI.requests) { self.requestLog.readPage($0, now: self.loop.now) }
        routes.serve(GatewayAPI.requestWindow, self.readRequestWindow)
        routes.serve(GatewayAPI.requestMetrics, self.queryRequestMetrics)
        routes.serve(GatewayAPI.countUnsent, self.countUnsentRequests)
        routes.serve(GatewayAPI.setBarriers, self.barriers.setBarriers)
        routes.serve(GatewayAPI.openCaller, self.callers.open)
        routes.serve(GatewayAPI.setCallerLinks, self.callers.setLinks)
        routes.serve(GatewayAPI.closeCallers) { request in
            self.callers.close { $0.run == request.run }
            return Acknowledgment()
        }
        routes.serve(GatewayAPI.tolerated) { _ in self.emulation?.tolerated ?? .init() }
        routes.serve(GatewayAPI.drain, self.drainNode)
        routes.serve(GatewayAPI.reload, self.reloadConfiguration)
        routes.serve(GatewayAPI.logEvent, self.annotateHistory)
        routes.serveAsync(GatewayAPI.routing) { _, reply throws(APIError) in
            reply.send(converting: try self.requireGlobalEndpoint().status)
        }
        routes.serveAsync(GatewayAPI.setRouting) { request, reply throws(APIError) in
            let global = try self.requireGlobalEndpoint()
            global.applyRoutingControls(request)
            reply.send(converting: global.status)
        }
        routes.serveAsync(GatewayAPI.explain) { request, reply throws(APIError) in
            guard let authenticator = self.authenticator else {
                throw APIError(409, "the topology has no security settings")
            }
            let status = authenticator.reloadKeys()
            guard request.ask == "explain" else {
                return reply.send(status, as: GatewayAPI.authStatus)
            }
            try authenticator.explainPolicyDecision(
                request,
                regions: GatewayRegionList(gateway: self),
                reply: reply
            )
        }
        routes.rejectIfUnmatched()
    }

    private func queryRequestMetrics(_ query: RequestMetricsQuery) -> RequestMetrics {
        let now = self.loop.now
        let end = RequestTimeSeries.wholeSeconds(of: now)
        let age = end - RequestTimeSeries.wholeSeconds(of: self.startedAt)
        let start = end - min(query.last ?? 120, RequestMetricsQuery.secondsMax, age)
        return .init {
            $0.startMs = (readClock(CLOCK_REALTIME) &- (now - start * 1_000_000_000)) / 1_000_000
            $0.regions = self.regions.map { $0.series.metrics(for: start..<end, region: $0.name) }
        }
    }

    private func countUnsentRequests(_ unsent: GatewayAPI.UnsentRequests) throws(APIError)
        -> Acknowledgment
    {
        do throws(GatewayError) {
            try self.region(named: unsent.region).countUnreadRequests(UInt64(unsent.count))
        } catch {
            throw APIError(400, error.message)
        }
        return Acknowledgment()
    }

    private func requireGlobalEndpoint() throws(APIError) -> GlobalEndpoint {
        guard let global = self.global else { throw APIError(409, "there is no global endpoint") }
        return global
    }

    private func reloadConfiguration(_: NoParameters) throws(APIError) -> Acknowledgment {
        guard let read = self.configuration.reload else {
            throw APIError(409, "this gateway has no configuration to reload")
        }
        do throws(GatewayError) {
            let wanted = try read()
            if let routes = wanted.routes {
                self.global?.reconfigure(routes, home: wanted.regions[0].name)
            }
            self.recorder?.updateRegions(wanted.namesByRank)
            try self.updateRegions(wanted.regions)
        } catch {
            throw APIError(409, error.message)
        }
        return Acknowledgment()
    }

    private func drainNode(_ request: NodeAPI.DrainRequest) throws(APIError)
        -> GatewayAPI.NodeDrainStatus
    {
        guard request.ms <= self.limits.drainMax / 1_000_000 else {
            throw APIError(400, "\"ms\" must be at most one hour")
        }
        for region in self.regions {
            guard let node = region.nodes.first(where: { $0.name == request.node }) else {
                continue
            }
            node.drain(for: request.ms * 1_000_000)
            return .init {
                ($0.asked, $0.health) = (node.requestsInFlight, node.health.rawValue)
                $0.used = region.isInRotation(node)
            }
        }
        throw APIError(404, "unknown node \(request.node)")
    }

    private func annotateHistory(_ annotation: GatewayAPI.AnnotateHistoryRequest) throws(APIError)
        -> Acknowledgment
    {
        guard let recorder = self.recorder else {
            throw APIError(409, "no history is being recorded")
        }
        guard recorder.annotateHistory(annotation) else {
            throw APIError(400, "\"type\" must be one of fault, heal, note")
        }
        return Acknowledgment()
    }

    private func setEndpointFaults(_ request: GatewayAPI.EndpointFaultSettings) throws(APIError)
        -> GatewayAPI.RegionStatus
    {
        do throws(GatewayError) {
            try self.setFaults(EndpointFaults(request), of: request.region)
            return self.regionStatus(of: try self.region(named: request.region))
        } catch {
            throw APIError(400, error.message)
        }
    }

    /// Responds once the late writes of the removed rules have executed.
    private func setRequestRules(
        _ request: RequestFaultSpecList,
        _ reply: RouteReply<FaultRuleStatusList>
    ) throws(APIError) {
        let removed: [ActiveFaultRule]
        do throws(GatewayError) { removed = try self.rules.replaceRules(with: request.rules) } catch
        {
            throw APIError(400, error.message)
        }
        for client in self.clients.values where client.silencedBy?.isRemoved == true {
            client.tcp.abort()
        }
        self.rules.flushWritesOfRemovedRules {
            reply.send(
                FaultRuleStatusList {
                    ($0.rules, $0.removed) = (self.rules.statuses, removed.map(\.status))
                }
            )
        }
    }

    private func gatewayStatus(_: NoParameters) -> GatewayAPI.Status {
        .init {
            ($0.port, $0.history, $0.traces) = (
                self.port, self.recorder?.status, self.tracer?.status
            )
            $0.regions = self.regions.map(self.regionStatus(of:))
            $0.lastUnknownRegion = self.lastUnknownRegion
            $0.unprovidedCalls = self.unprovidedCalls
        }
    }

    private func regionStatus(of region: Region) -> GatewayAPI.RegionStatus {
        let (traffic, faults) = (region.traffic, region.faults)
        return .init {
            ($0.region, $0.port, $0.waiting) = (
                region.name, region.port, self.waitingClientCount(in: region)
            )
            ($0.reads, $0.writes, $0.errors) = (traffic.reads, traffic.writes, traffic.errors)
            ($0.succeeded, $0.rejected) = (traffic.succeeded, traffic.rejected)
            ($0.requests, $0.failures) = (region.requests, region.failures)
            ($0.retries, $0.refuse) = (region.retries, faults.rejectsConnections)
            $0.silent = faults.isSilent
            $0.deliversInFlight = faults.deliversInFlight
            $0.lateRequests = self.lateRequests.clients(of: region).count
            $0.lateRequestsDropped = region.lateRequestsDropped
            $0.assumedTimeouts = region.assumedTimeouts > 0 ? region.assumedTimeouts : nil
            $0.error = faults.errorResponse?.type
            $0.latencyUs = faults.latency / 1_000
            $0.emptyRecord = faults.hasEmptyRecord ? true : nil
            $0.nodes = region.nodes.map { node in
                .init {
                    ($0.node, $0.health) = (node.name, node.health.rawValue)
                    ($0.connections, $0.asked) = (node.connectionCount, node.requestsInFlight)
                    $0.draining = node.isDraining
                }
            }
        }
    }
}
