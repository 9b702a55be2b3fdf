import HTTP
import JSON

/// The account's throughput quotas, in capacity units per second.
public struct AccountLimits: Equatable, Sendable {
    public var accountReadUnits = 80_000
    public var accountWriteUnits = 80_000
    public var tableReadUnits = 40_000
    public var tableWriteUnits = 40_000

    public init() {}
}

extension ServiceOperation {
    public static let describeLimits = ServiceOperation(
        "DescribeLimits",
        "DynamoDB's default quotas",
        members: ""
    ) { _ in
        let limits = AccountLimits()
        return .immediate(
            .encodedJSONObject { writer in
                writer.writeMember("AccountMaxReadCapacityUnits", limits.accountReadUnits)
                writer.writeMember("AccountMaxWriteCapacityUnits", limits.accountWriteUnits)
                writer.writeMember("TableMaxReadCapacityUnits", limits.tableReadUnits)
                writer.writeMember("TableMaxWriteCapacityUnits", limits.tableWriteUnits)
            }
        )
    }
}
