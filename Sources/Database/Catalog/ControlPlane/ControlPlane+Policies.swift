import DynamoAPI
import Primitives

/// Decides operations on the resource policies of tables and streams.
extension ControlPlane {
    func getPolicy(of resource: DynamoResourceARN) throws(ServiceError) -> OperationPlan {
        let (table, stream) = try self.resolvePolicyTarget(resource)
        guard let policy = table.options[policyOf: stream] else {
            throw .policyNotFound(resource.arn)
        }
        return .respond(.resourcePolicy(text: policy.text, revision: policy.revision))
    }

    /// Replaces a policy, or deletes it if `text` is nil.
    func setPolicy(of resource: DynamoResourceARN, to text: String?, expecting expected: String?)
        throws(ServiceError) -> OperationPlan
    {
        let (table, stream) = try self.resolvePolicyTarget(resource)
        let present = table.options[policyOf: stream]
        let name = resource.streamLabel.map { "stream \($0)" } ?? "table \(table.name)"
        guard text != nil || present != nil else {
            try Self.checkPolicyRevision(
                expected,
                against: nil,
                of: name,
                absence: "but \(name) has no associated policy."
            )
            return .respond(.resourcePolicy(revision: nil))
        }
        // The stream of a deleted table has no table status to wait for.
        if self.catalog.table(table.id) != nil {
            let status = self.description(of: table).status
            guard status != .deleting, status != .creating else {
                throw .tableInUse(table.name, status)
            }
        }
        let absence = "but no policy is associated to target \(name)."
        try Self.checkPolicyRevision(expected, against: present, of: name, absence: absence)
        var next = table
        if text != present?.text {
            let revision = max(self.wall.nanoseconds / 1_000_000, (present?.revision ?? 0) + 1)
            next.options[policyOf: stream] = text.map {
                ResourcePolicy(text: $0, revision: revision)
            }
        }
        let revision = (next.options[policyOf: stream] ?? present)?.revision
        return self.proposeChange(table, to: next, response: .resourcePolicy(revision: revision))
    }

    /// Returns the table that stores a resource's policy, and when its stream was enabled.
    private func resolvePolicyTarget(_ resource: DynamoResourceARN) throws(ServiceError)
        -> (TableRecord, stream: WallTime?)
    {
        guard resource.account == EmulatedAccount.id else {
            throw .validation(
                "This action is only supported by accounts that match the resource owner’s "
                    + "account."
            )
        }
        guard self.isInThisRegion(resource) else {
            throw .invalidParameter("Invalid resource Arn: \(resource.arn)")
        }
        guard resource.subresource != nil else {
            return (try self.table(named: resource.table), nil)
        }
        let keptFor = self.reconciler.streamRetention
        for table in self.catalog.liveOrDeletedTables(named: resource.table) {
            if let stream = table.findStream(resource, at: self.unskewed, retention: keptFor) {
                return (table, stream.enabledAt)
            }
        }
        let table = try self.table(named: resource.table)
        throw ServiceError(
            .resourceNotFound,
            "Requested resource not found: Stream: \(resource.streamLabel ?? "") not found for "
                + "Table: \(table.name)"
        )
    }

    /// Rejects a revision that is not the policy's; `NO_POLICY` expects that there is none.
    ///
    /// `absence` ends the message if a revision is expected and there is no policy.
    private static func checkPolicyRevision(
        _ expected: String?,
        against policy: ResourcePolicy?,
        of name: String,
        absence: String
    ) throws(ServiceError) {
        guard let expected, expected != policy.map({ String($0.revision) }) ?? "NO_POLICY" else {
            return
        }
        let start = "Requested update for policy with revision id \(expected), "
        guard let policy else { throw .policyNotFound(start + absence) }
        guard expected != "NO_POLICY" else {
            throw .policyNotFound(
                "Requested policy update expecting none to be present for \(name), but a policy "
                    + "exists with revision id \(policy.revision)."
            )
        }
        throw .policyNotFound(
            start + "but the policy associated to target \(name) has revision id "
                + "\(policy.revision)."
        )
    }
}

extension ServiceError {
    /// There is no policy, or it does not have the revision that the request expected.
    fileprivate static func policyNotFound(_ what: String) -> ServiceError {
        ServiceError(
            .policyNotFound,
            "Resource-based policy not found for the provided ResourceArn: " + what
        )
    }
}
