import AWSProtocols
import JSON
import Primitives

/// A KMS key's metadata; Atoll stores no key material.
struct KMSKeyRecord: Equatable, Sendable {
    let id: String
    let createdAt: WallTime
    var description = ""
    /// Whether this is the AWS managed key for DynamoDB, which cannot be changed.
    var isManaged = false
    /// The latest period of unavailability; the key is enabled unless that period is ongoing.
    var loss: KeyLoss?
    var deletionAt: WallTime?
    /// The automatic rotation period, or nil if rotation is off.
    var rotationDays: Int?
    /// The number of on-demand rotations.
    var rotations = 0
    var tags: [String: String] = [:]
    /// The key policy as it was sent; nil for the default policy.
    var policy: String?

    /// The reason why the key is unusable, or nil if it is enabled.
    var cause: KeyLoss.Cause? { self.loss?.until == nil ? self.loss?.cause : nil }

    /// Makes the key unusable, or usable if `cause` is nil; an ongoing outage keeps its start time.
    mutating func setUnavailable(_ cause: KeyLoss.Cause?, at now: WallTime) {
        switch (self.cause, cause) {
        case (nil, nil): break
        case (nil, let cause?): self.loss = KeyLoss(cause, since: now)
        case (_?, let cause?): self.loss?.cause = cause
        case (_?, nil): self.loss?.until = now
        }
    }

    /// `KeyMetadata`.
    func metadata(in region: String) -> JSONValue {
        var json: JSONValue = [
            "AWSAccountId": .string(OwnAccount.id), "KeyId": .string(self.id),
            "Arn": .string(KeyARN.arn(self.id, in: region)),
            "CreationDate": .seconds(self.createdAt), "Enabled": .bool(self.cause == nil),
            "Description": .string(self.description), "KeyUsage": "ENCRYPT_DECRYPT",
            "KeyState": .string(self.cause?.rawValue ?? "Enabled"), "Origin": "AWS_KMS",
            "KeyManager": self.isManaged ? "AWS" : "CUSTOMER", "MultiRegion": false,
            "KeySpec": "SYMMETRIC_DEFAULT", "CustomerMasterKeySpec": "SYMMETRIC_DEFAULT",
            "EncryptionAlgorithms": ["SYMMETRIC_DEFAULT"],
        ]
        json["DeletionDate"] = self.deletionAt.map { .seconds($0) }
        return json
    }

    /// Adds the `ScalableTargetTags` of a request.
    mutating func addTags(_ tags: [JSONValue]) throws(ServiceFailure) {
        for tag in tags.map(KMSInput.init) {
            let name = try tag.required("TagKey", 1...128)
            self.tags[name] = try tag.required("TagValue", 0...256)
            guard self.tags.count <= KMSQuotas.tags else {
                throw .limitExceeded(KMSQuotas.tags, "tags of a key")
            }
        }
    }

    var tagList: [JSONValue] {
        self.tags.sorted { $0.key < $1.key }.map {
            ["TagKey": .string($0.key), "TagValue": .string($0.value)]
        }
    }
}

/// An alias of a key.
struct AliasRecord: Equatable, Sendable {
    let name: String
    /// The target key's ID.
    var key: String
    let createdAt: WallTime
    var updatedAt: WallTime
}
