import CommandKit
import DNSFailover
import EventLoop
import Topology

/// Takes the address out of a region's DNS record, as happened to us-east-1 in October 2025.
///
/// Nodes, links and open connections are well: only whoever looks the name up is lost.
struct EmptyDNSFault: Fault {
    static let kind = "empty-dns"
    let title: String
    private let region: Int
    private let name: RouteName

    init(_ arguments: FaultArguments) throws(FaultError) {
        self.region = try arguments.region("region")
        self.name = .regional(try arguments.text("region"))
        self.title = "empty-dns \(try arguments.text("region"))"
        guard arguments.topology.routing != nil else {
            throw FaultError(RouteDesk.absence.message, hint: RouteDesk.absence.hint)
        }
    }

    func enterOnce(_ id: Int, into plan: inout FaultPlan) {
        var effect = EndpointEffect.none
        effect.hasEmptyRecord = true
        plan.add(fault: id, endpoint: self.region, effect)
    }

    func probes(_ change: PlanChange, in fleet: Supervisor) -> [Probe] {
        let subject = "dig \(self.name.text)"
        let probe = Probe(subject) {
            let after = await self.lookUp(in: fleet)
            let (before, expected) = (self.records(change.former), self.records(fleet.plan))
            let measurement = Measurement(
                subject,
                before: before,
                after: after,
                expected: expected,
                isAsExpected: after == expected,
                unproved: after == before ? Measurement.sameAsBefore([]) : nil
            )
            return [measurement]
        }
        return [probe]
    }

    private func records(_ plan: FaultPlan) -> String {
        Self.text(records: plan.endpoint(of: self.region).hasEmptyRecord ? 0 : 1)
    }

    /// Asks the name server over TCP, where a message follows its length.
    @MainLoop private func lookUp(in fleet: Supervisor) async -> String {
        let query = DNSQuery.message(for: self.name)
        var reply: [UInt8] = []
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            fleet.loop.ask(
                port: fleet.ports.dns,
                [0, UInt8(query.count)] + query,
                patience: 2_000_000_000,
                read: { bytes in
                    reply += bytes
                    return reply.count >= 2 + query.count
                },
                done: { _ in continuation.resume() }
            )
        }
        return DNSQuery.recordCount(in: Array(reply.dropFirst(2))).map(Self.text) ?? "no answer"
    }

    private static func text(records: Int) -> String {
        "NOERROR, " + Figures.count(records, "record")
    }
}
