import ClusterProcesses
import ControlAPI
import ControlServer
import HTTP
import JSON
import Telemetry

extension Supervisor {
    func addReplicationRoutes(to router: inout Router) {
        router.addUntyped(.get, "/v1/lag") { _ in
            ControlAnswer(200, await self.telemetry.lag())
        }
        router.addUntyped(.get, "/v1/lag/indexes") { _ in
            ControlAnswer(200, await self.telemetry.indexLag())
        }
        router.addUntyped(.get, "/v1/conflicts") { request in
            let limit = request.value("limit").flatMap { Int($0) } ?? 50
            return ControlAnswer(
                200,
                await self.telemetry.conflicts.latest(max: max(1, min(limit, 100_000)))
            )
        }
        router.addUntyped(.get, "/v1/conflicts/") { request in
            await self.conflict(String(request.path.dropFirst("/v1/conflicts/".count)))
        }
        router.addUntyped(.get, "/v1/transactions") { _ in
            ControlAnswer(200, await self.telemetry.transactions())
        }
        router.addUntyped(.get, "/v1/diff") { request in
            await self.diff(request)
        }
        router.addUntyped(.get, "/v1/verify") { request in
            await self.diff(request)
        }
        router.addUntyped(.get, "/v1/streams") { request in
            ControlAnswer(200, await self.telemetry.streams().json(of: request.value("table")))
        }
        router.addUntyped(.post, "/v1/streams/roll") { request in
            await self.telemetry.rollShards(request.json)
        }
        router.addUntyped(.get, "/v1/triggers") { _ in
            ControlAnswer(200, await self.telemetry.triggers())
        }
    }

    private func conflict(_ id: String) async -> ControlAnswer {
        let number = id.hasPrefix("c") ? Int(id.dropFirst()) : nil
        switch await self.telemetry.conflicts.one(number ?? 0) {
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

    private func diff(_ request: ControlRequest) async -> ControlAnswer {
        let known = self.cluster.regionNames
        var regions = known
        if let among = request.value("among") {
            regions = among.split(separator: ",").map(String.init)
            if let error = self.cluster.unknown(regions) { return error }
        }
        let isVerify = request.path == "/v1/verify"
        let wait = request.value("waitMs").flatMap { UInt64($0) } ?? (isVerify ? 0 : nil)
        return await self.telemetry.compare(
            ComparisonRequest(
                table: request.value("table"),
                regions: Set(regions),
                wait: wait.map { min($0, 3_600_000) * 1_000_000 },
                isVerify: isVerify
            )
        )
    }
}
