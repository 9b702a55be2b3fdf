public import AWSProtocols
public import JSON
public import Primitives

/// KMS in one region: which keys there are, and whether they can be used.
///
/// It reads no clock and tells nobody: its host saves it, and nodes read that as a ``KeyBook``.
public struct RegionKeys: Equatable, Sendable {
    public let region: String
    /// Those of clients, the oldest first; a deleted one stays, for the tables that name it.
    var keys: [KeyRecord] = []
    var aliases: [AliasRecord] = []
    /// The host's to keep: it alone can ask what tables there are.
    public var archivals: [Archival] = []

    public init(region: String) { self.region = region }

    /// Carries out a request; one that is refused changes nothing.
    public mutating func answer(
        _ operation: String,
        _ json: JSONValue,
        _ time: TimeScale,
        at now: WallTime
    ) throws(ServiceFailure) -> JSONValue {
        var next = self
        next.advance(to: now)
        let output = try next.perform(operation, KeyInput(json), time, now)
        self = next
        return output
    }

    /// Deletes the keys whose time is up.
    ///
    /// - Returns: their ARNs.
    @discardableResult
    public mutating func advance(to now: WallTime) -> [String] {
        var deleted: [String] = []
        for (place, key) in self.keys.enumerated() where key.cause == .pendingDeletion {
            guard let due = key.deletionAt, due <= now else { continue }
            self.keys[place] = KeyRecord(id: key.id, createdAt: key.createdAt, loss: key.loss)
            self.keys[place].become(.deleted, at: now)
            self.aliases.removeAll { $0.key == key.id }
            deleted.append(self.arn(key.id))
        }
        return deleted
    }

    /// The keys whose tables are to be archived, by their ARNs, with the beginning of the loss.
    public func overdue(_ time: TimeScale, at now: WallTime) -> [String: WallTime] {
        var found: [String: WallTime] = [:]
        for key in self.keys
        where key.cause != nil && key.loss?.moment(of: .keyArchival, time, at: now) != nil {
            found[self.arn(key.id)] = key.loss?.since
        }
        return found
    }

    public func enter(into book: inout KeyBook) {
        for key in self.keys {
            book.keys.insert(self.arn(key.id))
            book.losses[self.arn(key.id)] = key.loss
        }
        for alias in self.aliases { book.aliases[self.arn(alias.name)] = self.arn(alias.key) }
        book.archivals[self.region] = self.archivals
    }

    private mutating func perform(
        _ operation: String,
        _ input: KeyInput,
        _ time: TimeScale,
        _ now: WallTime
    ) throws(ServiceFailure) -> JSONValue {
        switch operation {
        case "CreateKey": return try self.createKey(input, at: now)
        case "DescribeKey":
            let key = try self.key(try input.required("KeyId"), mayBeAlias: true)
            return ["KeyMetadata": key.metadata(in: self.region)]
        case "ListKeys": return try self.listKeys(input)
        case "EnableKey": try self.change(input) { $0.become(nil, at: now) }
        case "DisableKey": try self.change(input) { $0.become(.disabled, at: now) }
        case "ScheduleKeyDeletion": return try self.scheduleDeletion(input, time, at: now)
        case "CancelKeyDeletion": return try self.cancelDeletion(input, at: now)
        case "UpdateKeyDescription":
            let text = try input.required("Description", 0...8_192)
            try self.change(input) { $0.description = text }
        case "EnableKeyRotation", "DisableKeyRotation", "RotateKeyOnDemand":
            return try self.rotate(operation, input)
        case "GetKeyRotationStatus": return try self.rotationStatus(input)
        case "GetKeyPolicy": return try self.getPolicy(input)
        case "PutKeyPolicy": try self.putPolicy(input)
        case "ListKeyPolicies": return try self.listPolicies(input)
        case "TagResource", "UntagResource": try self.tag(operation, input)
        case "ListResourceTags":
            let key = try self.key(try input.required("KeyId"))
            return try input.page("Tags", key.tagList, by: "TagKey")
        case "CreateAlias", "UpdateAlias": try self.setAlias(operation, input, at: now)
        case "DeleteAlias": self.aliases.remove(at: try self.alias(try Self.aliasName(input)))
        case "ListAliases": return try self.listAliases(input)
        default:
            throw .unsupported(
                "Atoll's KMS has no \(operation.prefix(100)): its keys have no material or "
                    + "grants, and only model how tables behave when a key is unavailable."
            )
        }
        return [:]
    }

    func arn(_ name: String) -> String { KeyARN.arn(name, in: self.region) }

    var managed: KeyRecord {
        KeyRecord(
            id: KeyARN.managedID(in: self.region),
            createdAt: WallTime(nanoseconds: 0),
            description: "The key of DynamoDB tables that name no other",
            isManaged: true,
            rotationDays: 365
        )
    }

    var managedAlias: AliasRecord {
        let (key, time) = (self.managed.id, self.managed.createdAt)
        return AliasRecord(name: KeyARN.managedAlias, key: key, createdAt: time, updatedAt: time)
    }

    var present: [KeyRecord] { self.keys.filter { $0.cause != .deleted } + [self.managed] }

    func key(_ name: String, mayBeAlias: Bool = false) throws(ServiceFailure) -> KeyRecord {
        var arn = self.arn(name)
        guard KeyARN.region(of: arn) == self.region else { throw ServiceFailure(.foreign(arn)) }
        if KeyARN.isAlias(arn) {
            guard mayBeAlias else {
                let text = "Key Aliases are not supported for this operation."
                throw ServiceFailure("InvalidArnException", text)
            }
            let alias = (self.aliases + [self.managedAlias]).first { self.arn($0.name) == arn }
            arn = alias.map { self.arn($0.key) } ?? arn
        }
        guard let key = self.present.first(where: { self.arn($0.id) == arn }) else {
            throw ServiceFailure(.missing(arn))
        }
        return key
    }

    /// The place of a key of clients, which is in none of the states that are `refused`.
    func place(of name: String, refused: [KeyLoss.Cause] = [.pendingDeletion])
        throws(ServiceFailure) -> Int
    {
        let key = try self.key(name)
        guard let place = self.keys.firstIndex(where: { $0.id == key.id }) else {
            let text = "\(self.arn(key.id)) is managed by AWS and cannot be modified."
            throw ServiceFailure("AccessDeniedException", text)
        }
        if let loss = key.loss, let cause = key.cause, refused.contains(cause) {
            throw ServiceFailure(loss.refusal(of: self.arn(key.id)))
        }
        return place
    }

    private mutating func change(_ input: KeyInput, _ body: (inout KeyRecord) -> Void)
        throws(ServiceFailure)
    {
        let place = try self.place(of: try input.required("KeyId"))
        body(&self.keys[place])
    }
}

extension ServiceFailure {
    init(_ refusal: KeyRefusal) { self.init(refusal.code, refusal.message) }
}
