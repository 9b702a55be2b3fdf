public import DynamoAPI
import Placement
import Primitives

/// Resolves and checks the KMS keys of table operations.
///
/// Source: findings 20, 139, 313 and 325 of ack-api-quirks, run against DynamoDB in October 2026.
extension TableKMSKeyService {
    /// The maximum length of a key identifier in KMS.
    private static let nameBytesMax = 2_048

    /// Returns the operation with its key names resolved to ARNs for the ``ControlPlane``.
    public func resolvingKeys(in operation: TableOperation) throws(ServiceError) -> TableOperation {
        switch operation {
        case .create(let request): return .create(try self.resolvingKeys(in: request))
        case .archive(.beginLoad(let request, let load)):
            return .archive(.beginLoad(try self.resolvingKeys(in: request), load))
        case .update(let request): return .update(try self.resolvingKeys(in: request))
        case .option(.updateTimeToLive(let name, _, _)), .option(.updateInsights(let name, _, _)):
            if let rejection = self.catalog.table(named: name).flatMap(self.keyAccessError) {
                throw rejection
            }
            return operation
        case .describe, .list, .delete, .option, .trigger, .listStreams, .archive: return operation
        }
    }

    private func resolvingKeys(in request: CreateTableRequest) throws(ServiceError)
        -> CreateTableRequest
    {
        guard let name = request.encryption?.key,
            self.catalog.tablePosition(named: request.table) == nil
        else { return request }
        var request = request
        request.encryption?.key = try self.resolveKey(named: name, in: self.region)
        return request
    }

    private func resolvingKeys(in request: UpdateTableRequest) throws(ServiceError)
        -> UpdateTableRequest
    {
        guard let table = self.catalog.table(named: request.table) else { return request }
        // Deletion protection stays changeable, so that the table can be deleted.
        guard self.archivalSummary(of: table) == nil || request.changesOnlyProtection else {
            throw .tableArchived(table.name)
        }
        var request = request
        guard request.replicas.isEmpty else {
            request.encryption = try self.resolveReplicaKeys(of: table, changedBy: request)
            return request
        }
        guard let encryption = request.encryption else { return request }
        // Changing the key requires access to the current one.
        if let rejection = self.keyAccessError(for: table) { throw rejection }
        // All regions share the setting, so the change would free the others of their keys too.
        for replica in table.global?.replicas ?? [] where replica.region != self.catalog.region {
            let region = self.layout.name(of: replica.region)
            guard let key = table.options.encryption?.customerKey(in: region) else { continue }
            if !table.isWitness(in: replica.region) { try self.checkKeyUsable(key, in: region) }
        }
        guard let name = encryption.key else { return request }
        let present = table.options.encryption?.keyARN(in: self.region)
        guard name != present else {
            throw .invalidParameter(
                "Table is already encrypted with given KMSMasterKeyId. Use KMSMasterKeyId "
                    + "parameter if you want to change Master Key"
            )
        }
        let key = try self.resolveKey(named: name, in: self.region)
        guard !table.isGlobal || !self.isKnownKey(key) else { throw .replicaKeyMissing }
        request.encryption?.key = key
        return request
    }

    /// Returns the table's encryption with the keys in `ReplicaUpdates`, or nil if there are none.
    private func resolveReplicaKeys(of table: TableRecord, changedBy request: UpdateTableRequest)
        throws(ServiceError) -> Encryption?
    {
        let present = table.options.encryption
        let hasCustomerKey = present?.key != nil && present?.key != KMSKeyARN.managedAlias
        let others = (table.global?.replicas ?? []).map(\.region)
            .filter { $0 != self.catalog.region && !table.isWitness(in: $0) }
        let members = [self.region] + others.map(self.layout.name)
        // A nil key is the AWS managed key.
        var given: [(region: String, key: String?)] = []
        for update in request.replicas where self.layout.region(named: update.region) != nil {
            let (region, isNew) = (update.region, update == .create(region: update.region))
            // The control plane rejects the other actions.
            guard isNew != members.contains(region) else { continue }
            // A new replica is backfilled from this one.
            if isNew, let rejection = self.keyAccessError(for: table) { throw rejection }
            guard let name = request.settings(for: region).key else {
                if isNew, hasCustomerKey { throw .replicaKeyMissing }
                continue
            }
            given.append((region, try self.resolveReplicaKey(named: name, in: region)))
            if !isNew, let former = present?.customerKey(in: region) {
                try self.checkKeyUsable(former, in: region)
            }
        }
        guard let first = given.first else { return nil }
        let isCustomerKey = first.key != nil
        guard given.allSatisfy({ ($0.key != nil) == isCustomerKey }) else { throw .mixedKeys }
        let regions = given.map(\.region)
        let unnamed = members.filter { !regions.contains($0) }
        // The type of key can change only in all regions at once.
        if !unnamed.isEmpty, present == nil || isCustomerKey != hasCustomerKey {
            throw present == nil || members.contains(first.region) ? .replicaKeyMissing : .mixedKeys
        }
        guard isCustomerKey else { return Encryption(isEnabled: true) }
        let kept = unnamed.compactMap { present?.keyARN(in: $0) }
            .filter { !regions.contains(KMSKeyARN.region(of: $0) ?? "") }
        let keys = kept + given.compactMap(\.key)
        return Encryption(isEnabled: true, key: keys.joined(separator: " "))
    }

    /// Returns the ARN of a replica's key, which must be in its region; nil for the managed key.
    private func resolveReplicaKey(named name: String, in region: String) throws(ServiceError)
        -> String?
    {
        guard let key = try self.resolveKey(named: name, in: region) else { return nil }
        let arn = KMSKeyARN.makeARN(key, in: region)
        guard KMSKeyARN.region(of: arn) == region else {
            throw self.makeKMSError(.wrongRegion(arn), in: region)
        }
        return arn
    }

    private func isKnownKey(_ key: String?) -> Bool {
        key.map(self.keyStates.keys.contains) ?? false
    }

    /// Returns the identifier that a table stores for a usable key, or nil for the AWS managed key.
    ///
    /// A key unknown to KMS is kept as given, because templates name production keys.
    private func resolveKey(named name: String, in region: String) throws(ServiceError) -> String? {
        guard name.utf8.count <= Self.nameBytesMax else {
            throw .invalidParameter("KMSMasterKeyId is longer than \(Self.nameBytesMax) bytes")
        }
        let arn = KMSKeyARN.makeARN(name, in: region)
        let managed = [
            KMSKeyARN.awsManagedKeyARN(in: region),
            KMSKeyARN.makeARN(KMSKeyARN.managedAlias, in: region),
        ]
        guard !managed.contains(arn) else { return nil }
        let key = self.keyStates.aliases[arn] ?? arn
        // A space separates the keys of replicas.
        guard self.isKnownKey(key) || self.keyStates.isComplete || name.contains(" ") else {
            return name
        }
        guard KMSKeyARN.region(of: key) == region else {
            throw self.makeKMSError(.wrongRegion(arn), in: region)
        }
        guard self.isKnownKey(key) else { throw self.makeKMSError(.keyNotFound(arn), in: region) }
        try self.checkKeyUsable(key, in: region)
        return key
    }

    private func checkKeyUsable(_ key: String, in region: String) throws(ServiceError) {
        if let loss = self.keyStates.activeOutage(of: key) {
            throw self.makeKMSError(loss.kmsError(for: key), in: region)
        }
    }

    private func makeKMSError(_ rejection: KMSKeyRejection, in region: String) -> ServiceError {
        .validation(
            rejection.dynamoDBMessage(for: region == self.region ? nil : region, at: self.now)
        )
    }
}

extension ServiceError {
    fileprivate static let mixedKeys = ServiceError.invalidParameter(
        "All replica keys must either be Customer Managed CMK or AWS Managed CMK."
    )

    fileprivate static let replicaKeyMissing = ServiceError.invalidParameter(
        "KMSMasterKeyId must be specified for each replica."
    )
}
