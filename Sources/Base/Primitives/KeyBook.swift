/// What the KMS of all regions has, as far as tables depend on it; keys go by their ARNs.
///
/// It holds since when things are so and not what follows, so nobody has to be told that time has
/// passed.
public struct KeyBook: Equatable, Sendable {
    /// Those that clients have made, deleted ones too.
    public var keys: Set<String> = []
    /// The last one of each key.
    public var losses: [String: KeyLoss] = [:]
    /// The key of each alias, by the ARN of the alias.
    public var aliases: [String: String] = [:]
    /// By region.
    public var archivals: [String: [Archival]] = [:]
    /// There are no other keys: one that is not here does not exist.
    public var isComplete = false

    public init() {}

    /// The loss of a key that cannot be used now.
    public func lasting(_ key: String) -> KeyLoss? {
        self.losses[key].flatMap { $0.until == nil ? $0 : nil }
    }
}

/// A time in which a key cannot be used.
public struct KeyLoss: Equatable, Sendable {
    public enum Cause: String, Sendable {
        case disabled = "Disabled"
        case pendingDeletion = "PendingDeletion"
        case deleted = "Deleted"
    }

    /// The latest; the time counts from the first.
    public var cause: Cause
    public var since: WallTime
    /// Nil while it lasts.
    public var until: WallTime?

    public init(_ cause: Cause, since: WallTime, until: WallTime? = nil) {
        self.cause = cause
        self.since = since
        self.until = until
    }

    /// When a rule took effect; nil while it has not.
    public func moment(of rule: LongRule, _ time: TimeScale, at now: WallTime) -> WallTime? {
        let moment = WallTime(nanoseconds: self.since.nanoseconds &+ time.span(of: rule))
        return moment <= now ? moment : nil
    }

    public func refusal(of key: String) -> KeyRefusal {
        switch self.cause {
        case .disabled: KeyRefusal("DisabledException", "\(key) is disabled.")
        case .pendingDeletion:
            KeyRefusal("KMSInvalidStateException", "\(key) is pending deletion.")
        case .deleted: .missing(key)
        }
    }
}

/// What KMS says of a key that cannot be used.
public struct KeyRefusal: Equatable, Sendable {
    public var code: String
    public var message: String

    public init(_ code: String, _ message: String) {
        self.code = code
        self.message = message
    }

    /// Of the ARN of a key or of an alias.
    public static func missing(_ arn: String) -> KeyRefusal {
        let text =
            KeyARN.isAlias(arn) ? "Alias \(arn) is not found." : "Key '\(arn)' does not exist"
        return KeyRefusal("NotFoundException", text)
    }

    /// The ARN is of another region than the one that is asked.
    public static func foreign(_ arn: String) -> KeyRefusal {
        KeyRefusal("NotFoundException", "Invalid arn \(KeyARN.region(of: arn) ?? arn)")
    }

    /// As DynamoDB passes it on; `region` is that of a replica which the key was meant for.
    public func relayed(for region: String? = nil, at now: WallTime) -> String {
        let kind = self.code == "DisabledException" ? "key disabled" : "validation"
        let request = ResourceID(of: self.message, seed: now.nanoseconds).text
        return "KMS \(kind) error\(region.map { " for region " + $0 } ?? ""): "
            + "com.amazonaws.services.kms.model.\(self.code): \(self.message) (Service: AWSKMS; "
            + "Status Code: 400; Error Code: \(self.code); Request ID: \(request); Proxy: null)"
    }
}

/// A table that was without its key for too long.
public struct Archival: Equatable, Sendable {
    public var table: String
    /// `TableId`: a later table of its name is another.
    public var tableID: String
    public var beganAt: WallTime
    /// The ARN of its backup, once that is begun.
    public var backup: String?
    /// The backup can be restored.
    public var isDone = false

    public init(table: String, tableID: String, beganAt: WallTime) {
        self.table = table
        self.tableID = tableID
        self.beganAt = beganAt
    }
}

/// The ways to name a key: by its id, by an alias, or by the ARN of either.
public enum KeyARN {
    /// Of the key that AWS keeps for DynamoDB in each region.
    public static let managedAlias = "alias/aws/dynamodb"

    public static func managedID(in region: String) -> String {
        ResourceID(of: "\(region)/\(self.managedAlias)").text
    }

    public static func managed(in region: String) -> String {
        self.arn(self.managedID(in: region), in: region)
    }

    /// An ARN stays as it is.
    public static func arn(_ name: String, in region: String) -> String {
        guard !name.utf8.starts(with: "arn:".utf8) else { return name }
        let kind = name.utf8.starts(with: "alias/".utf8) ? "" : "key/"
        return "arn:aws:kms:\(region):\(OwnAccount.id):\(kind)\(name)"
    }

    /// Nil for what is no ARN.
    public static func region(of arn: String) -> String? { self.parts(arn).map { String($0[3]) } }

    public static func isAlias(_ arn: String) -> Bool {
        self.parts(arn)?[5].utf8.starts(with: "alias/".utf8) == true
    }

    private static func parts(_ arn: String) -> [Substring]? {
        let parts = arn.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        return parts.count == 6 && parts[0] == "arn" ? parts : nil
    }
}
