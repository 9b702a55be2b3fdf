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

    private let entries: [RequestTree]?
    private let vectorEntries: [RequestTree]

    init(_ tree: RequestTree) {
        self.entries = tree.structures("GlobalSecondaryIndexUpdates")
        self.vectorEntries = tree.structures("VectorIndexUpdates") ?? []
    }

    /// Whether no index update is listed; an empty list is an error only beside another change.
    var isEmpty: Bool { (self.entries?.isEmpty ?? true) && self.vectorEntries.isEmpty }

    /// Whether an index is created or deleted.
    var changesIndexes: Bool {
        self.createsIndexes || !self.vectorEntries.isEmpty
            || (self.entries ?? []).contains { $0.has("Delete") }
    }

    /// Whether a global secondary index is created.
    var createsIndexes: Bool { (self.entries ?? []).contains { $0.has("Create") } }

    /// Validates the updates; a new index's key attributes must be defined in this request.
    func updates(_ definitions: [KeyAttributeDefinition]?) throws(ServiceError) -> [IndexUpdate] {
        guard self.entries?.isEmpty != true else {
            throw .invalid("List of GlobalSecondaryIndexUpdates is empty")
        }
        var all: [Update] = []
        var indexes: Set<String> = []
        for entry in self.entries ?? [] {
            let update = try Self.parseUpdate(entry)
            guard indexes.insert(update.index).inserted else {
                throw .invalid(
                    "Only one global secondary index update per index is allowed simultaneously. "
                        + "Index: \(update.index)"
                )
            }
            all.append(update)
        }
        var updates: [IndexUpdate] = []
        for update in all {
            switch update {
            case .create(let index): updates.append(.create(try Self.newIndex(index, definitions)))
            case .update(let index, let capacity):
                try Self.check(capacity, of: index)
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
            updates.append(try VectorIndexRequest.update(entry, definitions ?? []))
        }
        return updates
    }

    private static func parseUpdate(_ entry: RequestTree) throws(ServiceError) -> Update {
        var found: [Update] = []
        if let update = entry.structure("Update") {
            found.append(.update(update.string("IndexName") ?? "", CapacityParameters(update)))
        }
        if let create = entry.structure("Create") { found.append(.create(IndexParameters(create))) }
        if let delete = entry.structure("Delete") {
            found.append(.delete(delete.string("IndexName") ?? ""))
        }
        guard let only = found.first else {
            throw .invalid(
                "One of GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, "
                    + "GlobalSecondaryIndexUpdate.Delete must not be null"
            )
        }
        guard found.count == 1 else {
            throw .invalid(
                "Only one global secondary index action is allowed per GlobalSecondaryIndexUpdate "
                    + "object"
            )
        }
        return only
    }

    private static func check(
        _ capacity: CapacityParameters,
        of index: String
    ) throws(ServiceError) {
        guard !capacity.hasEmptyWarm else {
            throw .invalid(
                "WarmThroughput must have at least one of ReadUnitsPerSecond or "
                    + "WriteUnitsPerSecond specified for index: \(index)"
            )
        }
        try capacity.checkOnDemandLimits(of: "index : \(index)", canClear: true)
    }

    private static func newIndex(
        _ index: IndexParameters,
        _ definitions: [KeyAttributeDefinition]?
    ) throws(ServiceError) -> IndexRecord {
        guard let definitions, !definitions.isEmpty else {
            throw .invalid("AttributeDefinitions is not specified for index: " + index.name)
        }
        let definition = try index.definition(definitions)
        try index.capacity.checkOnDemandLimits(of: "index : \(index.name)", canClear: false)
        return IndexRecord(
            definition: definition,
            throughput: try index.capacity.throughput?.validated() ?? .none,
            onDemand: index.capacity.onDemand,
            warm: index.capacity.warm
        )
    }
}
