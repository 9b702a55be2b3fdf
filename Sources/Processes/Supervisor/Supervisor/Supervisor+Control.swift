import CommandKit
import Dashboard
import EventLoop
import HTTP
import JSON
import Topology

/// The control API: what the commands, the dashboard and scripts ask.
extension Supervisor {
    func answer(_ request: ControlRequest) async -> ControlAnswer {
        switch (request.method, request.path) {
        case (.get, "/v1"): return ControlAnswer(200, self.index)
        case (.get, "/v1/status"): return ControlAnswer(200, await self.status())
        case (.get, "/v1/film/size"):
            let size: JSONValue = [
                "bytes": .integer(self.camera.film.momentBytes),
                "conflictBytes": .integer(self.conflicts.bytes),
                "metricBytes": .integer(self.services.monitoring.metricBytes),
            ]
            return ControlAnswer(200, size)
        case (.get, "/v1/lag"): return ControlAnswer(200, await self.lag())
        case (.get, "/v1/lag/indexes"): return ControlAnswer(200, await self.indexLag())
        case (.get, "/v1/conflicts"):
            let limit = request.value("limit").flatMap { Int($0) } ?? 50
            return ControlAnswer(200, await self.conflicts.latest(max: max(1, min(limit, 100_000))))
        case (.get, let path) where path.hasPrefix("/v1/conflicts/"):
            return await self.conflict(String(path.dropFirst("/v1/conflicts/".count)))
        case (.get, "/v1/transactions"): return ControlAnswer(200, await self.transactions())
        case (.get, "/v1/streams"):
            return ControlAnswer(200, await self.streams().json(of: request.value("table")))
        case (.get, "/v1/partitions"):
            return await PartitionDesk(fleet: self)
                .list(table: request.value("table"), region: request.value("region"))
        case (.get, "/v1/dax/use"):
            return await CacheDesk(fleet: self).use(in: request.value("region"))
        case (.get, "/v1/traffic"): return ControlAnswer(200, await self.traffic(request))
        case (.get, "/v1/capacity"):
            let regions = request.value("region").map { [$0] } ?? self.regionNames
            if let error = self.unknown(regions) { return error }
            let scale = self.topology.tables.capacity
            return await CapacityReport.answer(request, self.usage, regions: regions, scale: scale)
        case (.get, "/v1/triggers"): return ControlAnswer(200, await self.triggers())
        case (.get, "/v1/dax"):
            return ControlAnswer(200, ["clusters": .array(await self.dax.report())])
        case (.get, "/v1/route"): return await self.routes.report()
        case (.get, "/v1/alarms"): return self.services.alarms.list()
        case (.get, "/v1/backups"): return self.services.backups.report(request)
        case (.get, "/v1/faults"): return ControlAnswer(200, self.faultList)
        case (.get, "/v1/copies"): return ControlAnswer(200, await self.copyStatus())
        case (.get, "/v1/change"): return self.desk.answer(id: request.value("id"))
        case (.get, "/v1/diff"), (.get, "/v1/verify"):
            return await self.diff(request)
        case (.post, _), (.put, _), (.delete, _):
            if self.hosts != nil, let refusal = AttachedLimits.refusal(of: request.path) {
                return refusal
            }
            return await self.change(request)
        default: return .error(404, "no route \(request.path)", hint: "GET /v1 lists the routes.")
        }
    }

    private var index: JSONValue {
        [
            "GET": [
                "/v1/status", "/v1/lag", "/v1/lag/indexes", "/v1/conflicts?limit=N",
                "/v1/conflicts/ID", "/v1/transactions", "/v1/streams?table=T", "/v1/triggers",
                "/v1/alarms", "/v1/faults", "/v1/copies", "/v1/change?id=N",
                "/v1/diff?table=T&waitMs=N&among=A,B", "/v1/film?last=SECONDS",
                "/v1/film/live?last=SECONDS&every=MS", "/v1/film/size", "/v1/moment?last=SECONDS",
                "/v1/partitions?table=T&region=R", "/v1/dax/use?region=R",
                "/v1/capacity?table=T&region=R&last=SECONDS", "/metrics",
                "/v1/traffic?lastMs=N&idle=1", "/v1/backups?table=T&region=R", "/v1/dax",
                "/v1/route",
            ],
            "POST": [
                "/v1/faults", "/v1/heal", "/v1/streams/roll", "/v1/upgrade", "/v1/sample",
                "/v1/plan", "/v1/change", "/v1/shutdown", "/v1/alarms/route",
                "/v1/partitions/split", "/v1/partitions/merge", "/v1/usage/collect",
                "/v1/snapshot/save", "/v1/snapshot/load", "/v1/dax/flush", "/v1/route",
            ],
            "PUT": ["/v1/sample", "/v1/experiment"],
            "DELETE": ["/v1/faults/ID", "/v1/faults"],
        ]
    }

    private func conflict(_ id: String) async -> ControlAnswer {
        let number = id.hasPrefix("c") ? Int(id.dropFirst()) : nil
        switch await self.conflicts.one(number ?? 0) {
        case .story(let story): return ControlAnswer(200, story)
        case .untold(let regions):
            return .error(
                409,
                "\(id) is recorded only in \(regions.joined(separator: ", ")), where its "
                    + "partition is unavailable",
                hint: "Try again when \"atoll status\" shows a leader there."
            )
        case .unknown:
            return .error(404, "no conflict \(id) is known", hint: "atoll conflicts lists them.")
        }
    }

    /// What is wrong with the regions that a request names, if anything.
    func unknown(_ regions: [String]) -> ControlAnswer? {
        let known = self.regionNames
        let others = "; regions are " + known.joined(separator: ", ")
        guard !regions.isEmpty else { return .error(400, "no region given" + others) }
        guard let unknown = regions.first(where: { !known.contains($0) }) else { return nil }
        let clause = Suggestion.clause(for: unknown, among: known, otherwise: others)
        return .error(400, "there is no region \(unknown)" + clause)
    }

    private func diff(_ request: ControlRequest) async -> ControlAnswer {
        let known = self.regionNames
        var regions = known
        if let among = request.value("among") {
            regions = among.split(separator: ",").map(String.init)
            if let error = self.unknown(regions) { return error }
        }
        let isVerify = request.path == "/v1/verify"
        let wait = request.value("waitMs").flatMap { UInt64($0) } ?? (isVerify ? 0 : nil)
        return await self.compare(
            ComparisonRequest(
                table: request.value("table"),
                regions: Set(regions),
                wait: wait.map { min($0, 3_600_000) * 1_000_000 },
                isVerify: isVerify
            )
        )
    }

    private var faultList: JSONValue {
        let now = self.loop.now
        return ["faults": .array(self.scheduler.faults.map { $0.json(now: now) })]
    }

    private func change(_ request: ControlRequest) async -> ControlAnswer {
        let body = (try? JSONValue(parsing: request.body)) ?? .null
        switch (request.method, request.path) {
        case (.post, "/v1/faults"):
            guard body.members != nil else {
                return .error(400, "the body must be a JSON object with a kind")
            }
            do throws(FaultError) {
                guard self.phase == .ready else {
                    throw FaultError(
                        "the cluster is still starting",
                        hint: "Try again when it is ready: atoll status"
                    )
                }
                let fault = try await self.scheduler.inject(body, isWanted: request.isWanted)
                return ControlAnswer(200, fault.injectedJSON(now: self.loop.now))
            } catch {
                var answer = ControlAnswer.error(409, error.message, hint: error.hint)
                answer.body["measurements"] = .array(error.measurements.map(\.json))
                return answer
            }
        case (.post, "/v1/plan"): return await self.desk.answer(body, isTrial: true)
        case (.post, "/v1/change"): return await self.desk.answer(body, isTrial: false)
        case (.post, "/v1/streams/roll"): return await self.rollShards(body)
        case (.post, "/v1/alarms/route"): return self.services.alarms.route(body)
        case (.post, "/v1/route"): return await self.routes.change(body)
        case (.post, "/v1/dax/flush"): return await CacheDesk(fleet: self).flush(body)
        case (.post, "/v1/usage/collect"):
            await self.caches.count()
            await self.usage.collect(withKeys: false)
            return ControlAnswer(200, ["ok": true])
        case (.post, "/v1/snapshot/save"), (.post, "/v1/snapshot/load"):
            let isLoad = request.path.hasSuffix("load")
            return await SnapshotDesk(fleet: self).answer(body, isLoad: isLoad)
        case (.post, "/v1/upgrade"): return await Upgrade(fleet: self).answer(body, for: request)
        case (.post, "/v1/partitions/split"), (.post, "/v1/partitions/merge"):
            let isMerge = request.path.hasSuffix("merge")
            return await PartitionDesk(fleet: self).reshape(body, isMerge: isMerge)
        case (.post, "/v1/heal"):
            guard let id = body["id"]?.string else { return await self.healAll() }
            return await self.heal(id: id)
        case (.delete, "/v1/faults"): return await self.healAll()
        case (.delete, let path) where path.hasPrefix("/v1/faults/"):
            return await self.heal(id: String(path.dropFirst("/v1/faults/".count)))
        case (.post, "/v1/sample"): return ControlAnswer(200, await self.camera.makeSample())
        case (.put, "/v1/sample"): return await self.writeSample(body)
        case (.put, "/v1/experiment"):
            var experiment = body
            let faultAt = body["faultAtNs"]?.uint64
            experiment["faultAt"] = faultAt.map { .integer(self.camera.time($0)) } ?? .null
            guard self.camera.take(experiment: experiment) else {
                return .error(409, "the dashboard is showing another run that has not finished")
            }
            return ControlAnswer(200, ["ok": true])
        case (.post, "/v1/shutdown"):
            // Answered before the port closes.
            self.loop.timer(afterNanoseconds: 10_000_000) {
                if !self.isStopping { self.requestStop() }
            }
            return ControlAnswer(200, ["stopping": true])
        default: return .error(404, "no route \(request.path)", hint: "GET /v1 lists the routes.")
        }
    }
}
