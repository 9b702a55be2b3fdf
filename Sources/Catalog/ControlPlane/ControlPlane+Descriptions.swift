import DataModel
import Placement
import Primitives
public import Service

/// What `DescribeTable` shows, but for the numbers of items, which the partitions know.
extension ControlPlane {
    public func description(of table: TableRecord) -> TableDescription {
        var description = TableDescription(
            table: table.name,
            region: self.regionName,
            status: table.status,
            createdAt: table.createdAt,
            schema: table.schema
        )
        description.id = ResourceID(
            of: "\(self.regionName)/\(table.name)/\(table.id.number)",
            seed: table.createdAt.nanoseconds
        )
        description.billingMode = table.settings.billingMode
        description.payPerRequestSince = table.settings.payPerRequestSince
        description.throughput = table.settings.throughput
        description.stream = table.settings.stream
        description.formerStream = table.options.formerStreams.last?.stream
        description.tableClass = table.settings.tableClass
        description.isDeletionProtected = table.settings.isDeletionProtected
        self.describeOptions(of: table, in: &description)
        self.describeReplicas(of: table, in: &description)
        return description
    }

    private func describeOptions(of table: TableRecord, in description: inout TableDescription) {
        let options = table.options
        description.attributes = table.keyAttributes
        description.onDemand = options.onDemand
        description.encryption = options.encryption
        description.throughputDates = options.throughputDates
        description.classChangedAt = options.classChanges.last
        // What is being made shows only what was asked for.
        let isBeingMade = table.status == .creating
        description.warm = isBeingMade ? options.warm : table.warmThroughput
        description.policyRevision = options.policy?.revision
        description.locals = options.locals.map { IndexDescription($0) }
        description.globals = options.globals.map { index in
            var shown = IndexDescription(index.definition)
            shown.status = index.status
            shown.throughput = index.throughput
            shown.onDemand = index.onDemand
            shown.warm =
                isBeingMade || index.status == .creating
                ? index.warm : table.settings.warm(index.warm, index.throughput)
            if index.status == .creating, index.isAdded {
                shown.isBackfilling = self.rounds.isAllocated(index, self.catalog)
            }
            return shown
        }
        // Until its partitions are there an index keeps other changes out.
        let isAllocating = options.globals.contains { index in
            index.isAdded && index.status == .creating
                && !self.rounds.isAllocated(index, self.catalog)
                || index.status == .deleting
        }
        if isAllocating, description.status == .active { description.status = .updating }
    }

    private func describeReplicas(of table: TableRecord, in description: inout TableDescription) {
        guard let global = table.global else { return }
        // The last replica lists none, and may be coming or going all the same.
        if table.isGlobal {
            description.replicas = global.replicas.map {
                ReplicaDescription(region: self.layout.name(of: $0.region), status: $0.status)
            }
        }
        let isChanging = global.replicas.contains { $0.status != .active }
        if isChanging, description.status == .active { description.status = .updating }
        switch global.status(of: self.catalog.region) {
        case .creating: description.status = .creating
        case .deleting: description.status = .deleting
        case .active, .updating, .creationFailed, .regionDisabled, nil: break
        }
    }
}
