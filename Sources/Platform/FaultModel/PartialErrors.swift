import CommandKit
public import ControlAPI
import Topology

/// Errors for only some requests to an endpoint, selected by operation, by table or at random.
public struct PartialErrors: Hashable, Sendable {
    /// An HTTP status or an error's name.
    public var error: String
    /// Empty means all operations.
    public var operations: [String]
    public var table: String?
    public var perMillion: UInt32

    private static let whole: UInt32 = 1_000_000

    /// Returns nil if the options do not restrict the errors to some requests.
    public init?(_ options: FaultSpec.Endpoint, error: String?) throws(FaultError) {
        guard options.operations != nil || options.table != nil || options.sharePpm != nil else {
            return nil
        }
        guard let error else {
            throw FaultError(
                "--operations, --table and --share require --shape errors",
                hint: "For example: --shape errors --operations PutItem,UpdateItem --share 30%"
            )
        }
        let share = options.sharePpm ?? UInt64(Self.whole)
        guard (1...UInt64(Self.whole)).contains(share) else {
            throw FaultError("--share must be more than 0% and at most 100%")
        }
        self.error = error
        self.operations = options.operations ?? []
        self.table = options.table
        self.perMillion = UInt32(share)
    }

    /// Whether every request matches: the share is 100% and there is no other filter.
    var strikesAll: Bool {
        self.perMillion == Self.whole && self.operations.isEmpty && self.table == nil
    }

    /// The selection in words: `30% of PutItem, UpdateItem on orders`.
    public var text: String {
        let share = Quantity.text(partsPerMillion: self.perMillion)
        return (self.perMillion < Self.whole ? "\(share) of " : "")
            + (self.operations.isEmpty ? "requests" : NameList.text(self.operations, max: 3))
            + (self.table.map { " on \($0)" } ?? "")
    }
}
