import CommandKit
public import HTTPClient
import JSON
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

    func enterOnce(_ id: Int, into plan: inout FaultPlan) {
        plan.add(fault: id, endpoint: self.region, self.effect)
    }

    func checkNames(in fleet: Supervisor) async throws(FaultError) {
        let nodes = fleet.members.filter { $0.isListening && $0.node.region.rank == self.region }
        let tables = self.effect.partial.compactMap(\.table)
        try await NamedTables.check(tables, areGlobal: false, at: nodes.map(\.index), in: fleet)
    }

    func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        guard self.effect.partial.isEmpty else {
            return [PartialErrors.probe(self.region, change, in: fleet)]
        }
        return [fleet.endpointProbe(self.region, change)]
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

    /// Whether an expected result differs from what the `former` effect would have caused.
    public func tells(after former: EndpointEffect) -> Bool {
        guard self.fits(former) else { return true }
        guard !self.effect.refuses, !self.effect.isSilent else { return false }
        return self.effect.error != former.error || self.effect.latency > former.latency
    }

    private func fits(_ effect: EndpointEffect) -> Bool {
        if effect.refuses { return self.result == .failure(.refused) }
        if effect.isSilent { return self.result == .failure(.timedOut) }
        guard case .success(let answer) = self.result, answer.elapsed >= effect.latency else {
            return false
        }
        return (answer.status == 200) == (effect.error == nil)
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

extension EndpointEffect {
    /// The result that a client should get.
    fileprivate var expectation: String {
        if self.refuses { return HTTPFailure.refused.description }
        if self.isSilent { return HTTPFailure.timedOut.description }
        let late = self.latency > 0 ? " after \(Figures.duration(self.latency))" : ""
        return (self.error.map { "error \($0)" } ?? "200") + late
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

    func endpointProbe(_ region: Int, _ change: PlanChange) -> Probe {
        let request = "GET http://127.0.0.1:\(self.ports.regions[region])/"
        let former = change.former.endpoint(of: region)
        return Probe(request) {
            let after = await self.askEndpoint(region)
            let others = self.plan.faults(ofEndpoint: region).filter { $0 != change.fault }
            let measurement = Measurement(
                request,
                before: former.expectation,
                after: after.text,
                expected: after.effect.expectation,
                isAsExpected: after.isAsExpected,
                unproved: after.tells(after: former) ? nil : Measurement.sameAsBefore(others)
            )
            return [measurement]
        }
    }
}
