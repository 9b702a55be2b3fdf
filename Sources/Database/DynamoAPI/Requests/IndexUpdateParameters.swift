import DataModel
import HTTP

/// `GlobalSecondaryIndexUpdates` and `VectorIndexUpdates`.
struct IndexUpdateParameters {
    private enum Update {
        case create(IndexParameters)
        case update(String, CapacityParameters)
        case delete(String)

        var index: String {
            switch self {
            case .create(let index): index.name
            case .update(let name, _), .delete(let name): name
            }
        }
    }

    private let entries: [ValidatedRequestJSON]?
    private let vectorEntries: [ValidatedRequestJSON]

    init(_ tree: ValidatedRequestJSON) {
        self.entries = tree.structures(named: "GlobalSecondaryIndexUpdates")
        self.vectorEntries = tree.structures(named: "VectorIndexUpdates") ?? []
    }

    /// Whether no index update is listed; an empty list is an error only beside another change.
    var isEmpty: Bool { (self.entries?.isEmpty ?? true) && self.vectorEntries.isEmpty }

    /// Whether an index is created or deleted.
    var changesIndexes: Bool {
        self.createsIndexes || !self.vectorEntries.isEmpty
            || (self.entries ?? []).contains { $0.hasMember("Delete") }
    }

    /// Whether a global secondary index is created.
    var createsIndexes: Bool { (self.entries ?? []).contains { $0.hasMember("Create") } }

    /// Validates the updates; a new index's key attributes must be defined in this request.
    func validatedUpdates(_ definitions: [KeyAttributeDefinition]?) throws(ServiceError)
        -> [IndexUpdate]
    {
        guard self.entries?.isEmpty != true else {
            throw .invalidParameter("List of GlobalSecondaryIndexUpdates is empty")
        }
        var all: [Update] = []
        var indexes: Set<String> = []
        for entry in self.entries ?? [] {
            let update = try Self.parseUpdate(entry)
            guard indexes.insert(update.index).inserted else {
                throw .invalidParameter(
                    "Only one global secondary index update per index is allowed simultaneously. "
                        + "Index: \(update.index)"
                )
            }
            all.append(update)
        }
        var updates: [IndexUpdate] = []
        for update in all {
            switch update {
            case .create(let index):
                updates.append(.create(try Self.makeIndexRecord(index, definitions)))
            case .update(let index, let capacity):
                try Self.checkCapacity(capacity, of: index)
                updates.append(
                    .update(
                        index,
                        try capacity.throughput?.validated(),
                        capacity.onDemand,
                        capacity.warm
                    )
                )
            case .delete(let index): updates.append(.delete(index))
            }
        }
        // More than one is an error, which the catalog reports once it has found the table.
        for entry in self.vectorEntries.prefix(2) {
            updates.append(try VectorIndexRequest.parseUpdate(entry, definitions ?? []))
        }
        return updates
    }

    private static func parseUpdate(_ entry: ValidatedRequestJSON) throws(ServiceError) -> Update {
        var found: [Update] = []
        if let update = entry.structure(named: "Update") {
            found.append(
                .update(update.string(named: "IndexName") ?? "", CapacityParameters(update))
            )
        }
        if let create = entry.structure(named: "Create") {
            found.append(.create(IndexParameters(create)))
        }
        if let delete = entry.structure(named: "Delete") {
            found.append(.delete(delete.string(named: "IndexName") ?? ""))
        }
        guard let only = found.first else {
            throw .invalidParameter(
                "One of GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, "
                    + "GlobalSecondaryIndexUpdate.Delete must not be null"
            )
        }
        guard found.count == 1 else {
            throw .invalidParameter(
                "Only one global secondary index action is allowed per GlobalSecondaryIndexUpdate "
                    + "object"
            )
        }
        return only
    }

    private static func checkCapacity(
        _ capacity: CapacityParameters,
        of index: String
    ) throws(ServiceError) {
        guard !capacity.hasEmptyWarm else {
            throw .invalidParameter(
                "WarmThroughput must have at least one of ReadUnitsPerSecond or "
                    + "WriteUnitsPerSecond specified for index: \(index)"
            )
        }
        try capacity.checkOnDemandLimits(of: "index : \(index)", canClear: true)
    }

    private static func makeIndexRecord(
        _ index: IndexParameters,
        _ definitions: [KeyAttributeDefinition]?
    ) throws(ServiceError) -> IndexRecord {
        guard let definitions, !definitions.isEmpty else {
            throw .invalidParameter(
                "AttributeDefinitions is not specified for index: " + index.name
            )
        }
        let definition = try index.validatedDefinition(definitions)
        try index.capacity.checkOnDemandLimits(of: "index : \(index.name)", canClear: false)
        return IndexRecord(
            definition: definition,
            throughput: try index.capacity.throughput?.validated() ?? .none,
            onDemand: index.capacity.onDemand,
            warm: index.capacity.warm
        )
    }
}
