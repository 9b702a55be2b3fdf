import ControlAPI
import RequestFaults

/// An error for some requests to an endpoint, as supervisors of earlier releases send it.
struct ErrorRule: Equatable, Sendable {
    var errorResponse: InjectedErrorResponse
    /// The operations to match, such as `PutItem`; an empty list matches all.
    var operations: [String]
    /// The table to match, or nil for all tables.
    var table: String?
    /// The share of matching requests that get the error.
    var perMillion: UInt32

    init(_ rule: GatewayAPI.ErrorInjectionRule) throws(GatewayError) {
        self.errorResponse = try InjectedErrorResponse(rule.error)
        self.operations = rule.operations ?? []
        self.table = rule.table
        let share = rule.sharePpm ?? 1_000_000
        guard share <= 1_000_000 else { throw .malformed("sharePpm must be at most 1000000") }
        self.perMillion = UInt32(share)
    }

    /// Whether a request gets the error; `tables` is evaluated only if the rule names a table.
    func matches(_ operation: String, on tables: () -> Set<String>) -> Bool {
        guard self.operations.isEmpty || self.operations.contains(operation),
            UInt32.random(in: 0..<1_000_000) < self.perMillion
        else { return false }
        return self.table.map { tables().contains($0) } ?? true
    }
}
