import CommandKit
import HTTPClient
import JSON
import Topology

/// Errors that only some requests to an endpoint get: of operations, of a table, or by chance.
public struct PartialErrors: Hashable, Sendable {
    /// A status or an error's name.
    var error: String
    /// None means all.
    var operations: [String]
    var table: String?
    var perMillion: UInt32

    private static let whole: UInt32 = 1_000_000

    /// Reads `{"operations", "table", "sharePpm"}`; nil when all requests are meant.
    public init?(_ arguments: FaultArguments, _ outage: Outage) throws(FaultError) {
        let json = arguments.json
        guard ["operations", "table", "sharePpm"].contains(where: { json[$0] != nil }) else {
            return nil
        }
        guard let error = outage.error else {
            throw FaultError(
                "--operations, --table and --share require --shape errors",
                hint: "For example: --shape errors --operations PutItem,UpdateItem --share 30%"
            )
        }
        let share = json["sharePpm"] == nil ? UInt64(Self.whole) : try arguments.count("sharePpm")
        guard (1...UInt64(Self.whole)).contains(share) else {
            throw FaultError("--share must be more than 0% and at most 100%")
        }
        self.error = error
        self.operations = json.texts("operations")
        self.table = json["table"]?.string
        self.perMillion = UInt32(share)
    }

    /// A share of 100%, and nothing else that narrows it.
    var strikesAll: Bool {
        self.perMillion == Self.whole && self.operations.isEmpty && self.table == nil
    }

    /// `30% of PutItem, UpdateItem on orders`.
    var text: String {
        let share = Quantity.text(partsPerMillion: self.perMillion)
        return (self.perMillion < Self.whole ? "\(share) of " : "")
            + (self.operations.isEmpty ? "requests" : NameList.text(self.operations, max: 3))
            + (self.table.map { " on \($0)" } ?? "")
    }

    /// As the gateway reads it.
    var json: JSONValue {
        [
            "error": .string(self.error), "operations": .array(self.operations.map { .string($0) }),
            "table": self.table.map { .string($0) } ?? .null, "sharePpm": .integer(self.perMillion),
        ]
    }

    /// Reads the gateway's rules, because trial requests would count as those of clients.
    @MainLoop static func probe(_ region: Int, _ change: PlanChange, in fleet: Supervisor) -> Probe
    {
        let subject = "gateway error rules"
        let before = change.former.endpoint(of: region).partial.count
        return Probe(subject) {
            let after = await self.count(region, fleet)
            let expected = fleet.plan.endpoint(of: region).partial.count
            let text = { (count: Int?) in count.map { Figures.count($0, "rule") } ?? "no answer" }
            let measurement = Measurement(
                subject,
                before: text(before),
                after: text(after),
                expected: text(expected),
                isAsExpected: after == expected,
                unproved: before == expected ? Measurement.sameAsBefore([]) : nil
            )
            return [measurement]
        }
    }

    @MainLoop private static func count(_ region: Int, _ fleet: Supervisor) async -> Int? {
        let question = HTTPClient.Request.status(
            of: fleet.ports.gateway,
            timeoutMilliseconds: 5_000
        )
        let name = fleet.topology.regions[region].name
        let regions = (try? await fleet.http.send(question).get())?.json?.list("regions")
        return regions?.first { $0["region"]?.string == name }?["errorRules"]?.int
    }
}
