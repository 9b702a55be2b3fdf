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
    var loss: KMSKeyOutage?
    var deletionAt: WallTime?
    /// The automatic rotation period, or nil if rotation is off.
    var rotationDays: Int?
    /// The number of on-demand rotations.
    var rotations = 0
    var tags: [String: String] = [:]
    /// The key policy as it was sent; nil for the default policy.
    var policy: String?

    /// The reason why the key is unusable, or nil if it is enabled.
    var unavailabilityCause: KMSKeyOutage.Cause? {
        self.loss?.until == nil ? self.loss?.cause : nil
    }

    /// Makes the key unusable, or usable if `unavailabilityCause` is nil; an ongoing outage keeps
    /// its start time.
    mutating func setUnavailable(_ cause: KMSKeyOutage.Cause?, at now: WallTime) {
        switch (self.unavailabilityCause, cause) {
        case (nil, nil): break
        case (nil, let cause?): self.loss = KMSKeyOutage(cause, since: now)
        case (_?, let cause?): self.loss?.cause = cause
        case (_?, nil): self.loss?.until = now
        }
    }

    /// `KeyMetadata`.
    func metadataJSON(in region: String) -> JSONValue {
        var json: JSONValue = [
            "AWSAccountId": .string(EmulatedAccount.id), "KeyId": .string(self.id),
            "Arn": .string(KMSKeyARN.makeARN(self.id, in: region)),
            "CreationDate": .epochSeconds(self.createdAt),
            "Enabled": .bool(self.unavailabilityCause == nil),
            "Description": .string(self.description), "KeyUsage": "ENCRYPT_DECRYPT",
            "KeyState": .string(self.unavailabilityCause?.rawValue ?? "Enabled"),
            "Origin": "AWS_KMS",
            "KeyManager": self.isManaged ? "AWS" : "CUSTOMER", "MultiRegion": false,
            "KeySpec": "SYMMETRIC_DEFAULT", "CustomerMasterKeySpec": "SYMMETRIC_DEFAULT",
            "EncryptionAlgorithms": ["SYMMETRIC_DEFAULT"],
        ]
        json["DeletionDate"] = self.deletionAt.map { .epochSeconds($0) }
        return json
    }

    /// Adds the tags of a request.
    mutating func addTags(_ tags: [JSONValue]) throws(ServiceFailure) {
        for tag in tags.map(KMSInput.init) {
            let name = try tag.requireString("TagKey", 1...128)
            self.tags[name] = try tag.requireString("TagValue", 0...256)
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
