import DynamoAPI
import Primitives

/// Identifies a table in a region by its name or by one of its partitions.
public struct RegionalTableLocator: Hashable, Sendable {
    public enum Identifier: Hashable, Sendable {
        case name(String)
        /// The partition that a shard iterator reads.
        case partition(UInt64)
    }

    public let region: String
    public let identifier: Identifier
    /// The label of the stream that the request is about; its table may have been deleted.
    public internal(set) var stream: String?

    /// Omits the region from the hash, because regions are few and hashing strings is expensive.
    public func hash(into hasher: inout Hasher) {
        switch self.identifier {
        case .name(let name): hasher.combine(name)
        case .partition(let id): hasher.combine(id)
        }
    }
}

/// The target of an IAM action.
///
/// The ARN is built from the names that execution uses, so a client cannot bypass a Deny statement
/// by supplying a different account or region.
enum IAMResource: Sendable {
    /// The resource `*`, for operations that list or describe the account.
    case account
    /// A resource that is identified by its full ARN and has neither tags nor a policy.
    case named(String)
    case table(RegionalTableLocator, TableSubresource)

    enum TableSubresource: Sendable {
        case base
        case index(String)
        /// A stream; a nil label means the latest one.
        case stream(label: String?)
        /// `backup/…`, `export/…`, `import/…`: they outlive their table, and have no policy.
        case other(String)
    }

    static func table(_ name: String, in region: String, _ part: TableSubresource = .base)
        -> IAMResource
    {
        var locator = RegionalTableLocator(region: region, identifier: .name(name))
        if case .stream(let label) = part { locator.stream = label }
        return .table(locator, part)
    }

    static func arn(ofTable name: String, in region: String) -> String {
        "arn:aws:dynamodb:\(region):\(EmulatedAccount.id):table/\(name)"
    }

    func arn(_ facts: TableAccessMetadata?) -> String {
        switch self {
        case .account: return "*"
        case .named(let arn): return arn
        case .table(let locator, let part):
            let name = if case .name(let name) = locator.identifier { name } else { "" }
            let table = facts?.arn ?? Self.arn(ofTable: name, in: locator.region)
            switch part {
            case .base: return table
            case .index(let index): return "\(table)/index/\(index)"
            case .stream(let label): return "\(table)/stream/\(label ?? facts?.stream ?? "")"
            case .other(let rest): return "\(table)/\(rest)"
            }
        }
    }
}

/// An action on a resource that policies must allow for a request to proceed.
final class RequiredPermission {
    let action: String
    let resource: IAMResource
    /// The accessed items, for data-plane operations.
    let access: ItemAccessContext?

    init(_ action: String, _ resource: IAMResource, _ access: ItemAccessContext? = nil) {
        self.action = action
        self.resource = resource
        self.access = access
    }

    var locator: RegionalTableLocator? {
        if case .table(let locator, _) = self.resource { locator } else { nil }
    }
}
