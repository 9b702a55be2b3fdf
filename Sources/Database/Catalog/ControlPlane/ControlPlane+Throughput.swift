import DynamoAPI
import Primitives

/// Validates and applies UpdateTable's billing mode and throughput.
///
/// Messages and rules follow findings 128, 134, 152, 153, 164 and 170 of ack-api-quirks, run
/// against DynamoDB in October 2026.
extension ControlPlane {
    /// Validates the requested throughput and sets the billing mode.
    func changeBilling(
        of settings: inout TableSettings,
        from table: TableRecord,
        by request: UpdateTableRequest
    ) throws(ServiceError) {
        let mode = request.billingMode ?? table.settings.billingMode
        if let throughput = request.throughput {
            guard mode == .provisioned else { throw .throughputOnDemand }
            guard throughput != self.desiredCapacity(.table, of: table).provisioned else {
                throw .throughputUnchanged(throughput, of: "the table", by: "the table")
            }
            try AccountLimits().checkThroughput(throughput, in: self.regionName)
        }
        guard mode != table.settings.billingMode else { return }
        settings.billingMode = mode
        if mode == .payPerRequest { settings.payPerRequestSince = self.wall }
    }

    /// A table that is to be provisioned needs the throughput of each index.
    func requireIndexThroughput(
        of table: TableRecord,
        in request: UpdateTableRequest
    ) throws(ServiceError) {
        guard request.billingMode == .provisioned, table.settings.billingMode == .payPerRequest
        else { return }
        let live = table.options.globals.filter { $0.status != .deleting && !$0.isVector }
        let given = request.indexUpdates.compactMap { update in
            if case .update(let name, _?, _, _) = update { name } else { nil }
        }
        let missing = live.map(\.name).filter { !given.contains($0) }
        guard missing.isEmpty else {
            throw .invalidParameter(
                "ProvisionedThroughput must be specified for index: "
                    + missing.joined(separator: ",")
            )
        }
    }

    /// Rejects an invalid change of an index's throughput.
    func checkThroughput(
        of index: IndexRecord,
        in table: TableRecord,
        mode: BillingMode,
        change requested: CapacityChange
    ) throws(ServiceError) {
        let (throughput, onDemand, warm) = (
            requested.throughput, requested.onDemand, requested.warm
        )
        if mode == .payPerRequest {
            guard throughput == nil, onDemand != nil || warm != nil else {
                throw .invalidParameter(
                    "The only Updates for index: \(index.name) when TableThroughputMode "
                        + "is PAY_PER_REQUEST can be to OnDemandThroughput, WarmThroughput"
                )
            }
        } else if onDemand != nil {
            throw .invalidParameter(
                "MaxReadRequestUnits for OnDemandThroughput for index : \(index.name) "
                    + "cannot be specified when the table BillingMode is PROVISIONED"
            )
        }
        if let throughput {
            let present = table.tableOrIndex(named: index.name).map {
                self.desiredCapacity($0, of: table)
            }
            guard throughput != present?.provisioned else {
                throw .throughputUnchanged(
                    throughput,
                    of: "the index \(index.name)",
                    by: "index \(index.name)"
                )
            }
            try AccountLimits().checkThroughput(throughput, in: self.regionName, index: index.name)
        }
    }
}

extension AccountLimits {
    /// Rejects throughput above the limit for one table or index.
    func checkThroughput(
        _ throughput: ProvisionedThroughput,
        in region: String,
        index: String? = nil
    ) throws(ServiceError) {
        for (name, units, max) in [
            ("ReadCapacityUnits", throughput.readUnits, self.tableReadUnits),
            ("WriteCapacityUnits", throughput.writeUnits, self.tableWriteUnits),
        ] where units > max {
            let subject = index.map { "\(name) for index \($0)" } ?? name
            throw ServiceError(
                .limitExceeded,
                "The requested \(subject), \(units), is above the per "
                    + "\(index == nil ? "table" : "index") maximum for the account in \(region). "
                    + "Per table maximum: \(max). " + ServiceError.limitsAdvice
            )
        }
    }
}

extension ServiceError {
    static let limitsAdvice =
        "Refer to the Amazon DynamoDB Developer Guide for current limits and how to request higher "
        + "limits."

    fileprivate static func throughputUnchanged(
        _ throughput: ProvisionedThroughput,
        of place: String,
        by owner: String
    ) -> ServiceError {
        let units = { (name: String, value: UInt64) in
            "Current \(name) provisioned for \(owner): \(value). Requested \(name): \(value). "
        }
        return .validation(
            "The provisioned throughput for \(place) will not change. The requested value equals "
                + "the current value. " + units("ReadCapacityUnits", throughput.readUnits)
                + units("WriteCapacityUnits", throughput.writeUnits) + self.limitsAdvice
        )
    }
}
