import ControlAPI
import DynamoAPI
import EventLoop
import History
import JSON

/// Records which regions have which tables.
extension HistoryRecorder {
    /// The most deleted tables to remember.
    private static let deletedMax = 10_000

    /// Starts the record of a request that creates, deletes or disassociates a table or replica;
    /// nil for any other.
    func beginTableOperation(_ operation: Operation, in region: String) -> RecordedRequest? {
        if case .table(.delete(let table)) = operation {
            let request = RecordedRequest(self, [], self.nextID, region)
            request.deletion = table
            return request
        }
        if case .table(.update(let update)) = operation, case .start = update.disassociation {
            let request = RecordedRequest(self, [], self.nextID, region)
            request.disassociation = (update.table, self.loop.now)
            return request
        }
        let creations = RecordedTableCreation.findCreations(in: operation, region: region)
        var deletions: [(table: String, region: String, time: UInt64)] = []
        if case .table(.update(let update)) = operation {
            for case .delete(let other) in update.replicas {
                deletions.append((update.table, other, self.loop.now))
            }
        }
        guard !creations.isEmpty || !deletions.isEmpty else { return nil }
        let request = self.beginTableCreations(creations, in: region)
        request.replicaDeletions = deletions
        return request
    }

    func beginTableCreations(_ creations: [RecordedTableCreation], in region: String)
        -> RecordedRequest
    {
        let request = RecordedRequest(self, [], self.nextID, region)
        // After a deletion, all further operations belong to the next table of that name, even if
        // the response to its creation is lost.
        request.creations = creations.filter { creation in
            let location = RegionalTable(table: creation.table, region: creation.region)
            guard creation.origin == nil, self.deletedTables.remove(location) != nil else {
                return true
            }
            self.recordTableCreation(creation)
            return false
        }
        return request
    }

    /// Records an accepted DeleteTable, which deletes only this region's replica of a global table.
    func recordTableDeletion(of table: String, in region: String, response: JSONValue?) {
        if response?["TableDescription"]?.arrayMember("Replicas").isEmpty == false {
            self.recordReplicaDeletion(of: table, in: region, at: self.loop.now)
        }
        if self.deletedTables.count >= Self.deletedMax { self.deletedTables.removeAll() }
        self.deletedTables.insert(RegionalTable(table: table, region: region))
    }

    /// Records the replicas among table creations whose outcome is unknown.
    ///
    /// This is safe: a replica that was not created holds no item that could be attributed to
    /// another table.
    func recordReplicaCreations(_ creations: [RecordedTableCreation]) {
        for creation in creations where creation.origin != nil {
            self.recordTableCreation(creation)
        }
    }

    func recordReplicaDetachment(_ request: RecordedRequest) {
        guard let (table, time) = request.disassociation, let region = self.rank(of: request.region)
        else { return }
        self.appendEvent(
            .disassociate(.init(self.names.internTable(table), in: region, time: time))
        )
    }

    func recordTableCreation(_ creation: RecordedTableCreation, at time: HistoryTime? = nil) {
        guard let region = self.rank(of: creation.region) else { return }
        // The name is taken again, so a later CreateTable in that region is rejected.
        self.deletedTables.remove(RegionalTable(table: creation.table, region: creation.region))
        // Since the request began, a lagging node may have returned the previous table's schema.
        self.schemas.invalidate(creation.table, in: creation.region)
        self.appendEvent(
            .table(
                TableCreationEvent(
                    self.names.internTable(creation.table),
                    in: region,
                    from: creation.origin.flatMap { self.rank(of: $0) },
                    isPreloaded: creation.isLoaded,
                    isStrong: creation.isStrong,
                    time: time ?? self.loop.now
                )
            )
        )
    }

    func recordReplicaDeletion(of table: String, in region: String, at time: HistoryTime) {
        guard let rank = self.rank(of: region) else { return }
        self.appendEvent(
            .replicaDeletion(.init(self.names.internTable(table), in: rank, time: time))
        )
    }

    func recordReplicaChange(_ change: GatewayAPI.ReplicaChange, at time: HistoryTime) {
        guard let source = change.source else {
            return self.recordReplicaDeletion(of: change.table, in: change.region, at: time)
        }
        self.recordTableCreation(
            RecordedTableCreation(table: change.table, region: change.region, origin: source),
            at: time
        )
    }
}
