public import CommandKit
import HTTP
import Primitives
import Topology

/// Makes a region's endpoint fail its clients while the nodes behind it are well.
struct EndpointFault: Fault {
    static let kind = "endpoint"
    let title: String
    private let region: Int
    private let effect: EndpointEffect

    init(_ arguments: FaultArguments) throws(FaultError) {
        self.region = try arguments.region("region")
        let shapeless = try Self.outagesWithoutShape(arguments)
        if !shapeless.isEmpty {
            guard arguments.json["inFlight"] ?? .null == .null else {
                throw FaultError("--in-flight requires --shape silent")
            }
            // Rejects --operations, --table and --share, which need an explicit shape.
            var probe = shapeless[0]
            probe.error = nil
            _ = try PartialErrors(arguments, probe)
            self.effect = EndpointEffect(
                refuses: arguments.flag("refuse"),
                isSilent: arguments.flag("blackhole"),
                error: shapeless.compactMap(\.error).first,
                latency: shapeless.map(\.latency).max() ?? 0
            )
            let effects = shapeless.map(\.text).joined(separator: ", ")
            self.title = "endpoint \(try arguments.text("region")) \(effects)"
            return
        }
        let outage = try Outage(arguments, among: OutageShape.ofEndpoints)
        var title = "endpoint \(try arguments.text("region")) \(outage.text)"
        var effect = outage.endpoint
        if let partial = try PartialErrors(arguments, outage) {
            effect = .none
            effect.partial = [partial]
            title += " for \(partial.text)"
        }
        self.effect = effect
        self.title = title
    }

    /// Reads the deprecated request form, which has no shape and may combine several effects.
    private static func outagesWithoutShape(_ arguments: FaultArguments) throws(FaultError)
        -> [Outage]
    {
        guard arguments.json["shape"]?.string == nil else { return [] }
        let keys = ["refuse", "blackhole", "error", "latencyUs"]
        let unset: [JSONValue] = [.null, false, 0]
        var outages: [Outage] = []
        for (key, shape) in zip(keys, [OutageShape.refuse, .silent, .errors, .slow]) {
            guard let value = arguments.json[key], !unset.contains(value) else { continue }
            var single = arguments
            single.json = [key: value]
            outages.append(try Outage(single, among: [shape], default: shape))
        }
        return outages
    }

    func inject(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        guard self.effect.partial.isEmpty else {
            let nodes = fleet.members.filter { $0.answers && $0.node.region.rank == self.region }
            let tables = self.effect.partial.compactMap(\.table)
            try await NamedTables.check(tables, areGlobal: false, at: nodes.map(\.index), in: fleet)
            return try await PartialErrors.settle(self.region, in: fleet) {
                $0.add(fault: id, endpoint: self.region, self.effect)
            }
        }
        let before = await fleet.askEndpoint(self.region)
        fleet.plan.add(fault: id, endpoint: self.region, self.effect)
        return try await fleet.settleEndpoint(self.region, before, besides: id)
    }

    func heal(_ id: Int, in fleet: Supervisor) async throws(FaultError) -> [Measurement] {
        guard self.effect.partial.isEmpty else {
            return try await PartialErrors.settle(self.region, in: fleet) { $0.remove(fault: id) }
        }
        let before = await fleet.askEndpoint(self.region)
        fleet.plan.remove(fault: id)
        return try await fleet.settleEndpoint(self.region, before, besides: id)
    }
}

/// What a client met at an endpoint, and what it was to meet.
public struct EndpointLook: Equatable, Sendable {
    public var effect: EndpointEffect
    public var result: HTTPResult

    public init(_ result: HTTPResult, under effect: EndpointEffect) {
        self.result = result
        self.effect = effect
    }

    public var isAsExpected: Bool { self.fits(self.effect) }

    /// Whether this shows that something has changed since: what was met then is not met any more.
    public func tells(after before: EndpointLook) -> Bool {
        self.kind != before.kind || !before.fits(self.effect)
            || before.isAsExpected && !self.fits(before.effect)
    }

    private func fits(_ effect: EndpointEffect) -> Bool {
        if effect.refuses { return self.result == .failure(.refused) }
        if effect.isSilent { return self.result == .failure(.timedOut) }
        guard case .success(let answer) = self.result, answer.elapsed >= effect.latency else {
            return false
        }
        return (answer.status == 200) == (effect.error == nil)
    }

    var expectation: String {
        if self.effect.refuses { return HTTPFailure.refused.description }
        if self.effect.isSilent { return HTTPFailure.timedOut.description }
        let latency = self.effect.latency
        let late = latency > 0 ? " after \(Figures.duration(latency))" : ""
        return (self.effect.error.map { "error \($0)" } ?? "200") + late
    }

    var text: String {
        guard case .success(let answer) = self.result else { return self.kind }
        return "\(self.kind) in \(Figures.duration(answer.elapsed))"
    }

    /// `503 ServiceUnavailableException`, `no answer`.
    private var kind: String {
        switch self.result {
        case .success(let answer):
            let type = answer.json?.errorName ?? ""
            return "\(answer.status)" + (type.isEmpty ? "" : " \(type)")
        case .failure(let failure): return failure.description
        }
    }
}

extension Supervisor {
    /// `GET /` on a region's port, as a client would see it.
    func askEndpoint(_ region: Int) async -> EndpointLook {
        let effect = self.plan.endpoint(of: region)
        let patience = Self.patience(forSilence: effect.isSilent) + effect.latency / 1_000_000
        let port = self.ports.regions[region]
        let request = HTTPClient.Request("GET", "/", port: port, timeoutMilliseconds: patience)
        return EndpointLook(await self.http.send(request), under: effect)
    }

    fileprivate func settleEndpoint(
        _ region: Int,
        _ before: EndpointLook,
        besides id: Int
    ) async throws(FaultError) -> [Measurement] {
        try await self.enforce(endpoints: [region])
        return try [await self.measureEndpoint(region, before, besides: id)]
            .proven(or: "the endpoint does not behave as expected")
    }

    func measureEndpoint(
        _ region: Int,
        _ before: EndpointLook,
        besides id: Int
    ) async -> Measurement {
        let after = await self.askEndpoint(region)
        let others = self.plan.faults(ofEndpoint: region).filter { $0 != id }
        return Measurement(
            "GET http://127.0.0.1:\(self.ports.regions[region])/",
            before: before.text,
            after: after.text,
            expected: after.expectation,
            isAsExpected: after.isAsExpected,
            unproved: after.tells(after: before) ? nil : Measurement.sameAsBefore(others)
        )
    }
}
