import DynamoAPI
import Placement
public import Primitives

/// Handles the backup manager's requests to archive tables and to create tables for loading.
extension ControlPlane {
    func planArchiveOperation(_ operation: ArchiveOperation) throws(ServiceError) -> OperationPlan {
        switch operation {
        case .setArchive(let known, let archive):
            return try self.planArchiveUpdate(archive, of: try self.requireTable(matching: known))
        case .list:
            let tables = self.catalog.tables.compactMap { table in
                let id = { table.resourceID(in: self.regionName).text }
                return table.options.archive.map {
                    ArchivedTable(.init(name: table.name, id: id()), $0, version: table.version)
                }
            }
            return .respond(.archiveList(tables))
        case .beginLoad(let request, let load):
            let present = self.catalog.table(named: request.table)
            guard let present, present.options.load?.job == load.job else {
                return try self.createTable(request, load: load)
            }
            return .respond(.tableChanged(self.description(of: present)))
        case .endLoad(let known, let placing):
            return try self.planBulkLoadCompletion(
                of: try self.requireTable(matching: known),
                placementVersion: placing
            )
        case .abandonLoad(let known):
            let table = try self.requireTable(matching: known)
            // A table that already serves clients must not be deleted.
            guard table.options.load != nil else { return .respond(.acknowledged) }
            return .propose(self.reconciler.makeDeleteCommand(for: table), table: table.name)
        }
    }

    private func requireTable(matching known: TableNameAndID) throws(ServiceError) -> TableRecord {
        let table = try self.table(named: known.name)
        guard table.resourceID(in: self.regionName).text == known.id else {
            throw .tableNotFound(known.name)
        }
        return table
    }

    private func planArchiveUpdate(_ archive: TableArchive?, of table: TableRecord)
        throws(ServiceError)
        -> OperationPlan
    {
        guard table.options.archive != archive else { return .respond(.acknowledged) }
        guard archive == nil || table.isServing(in: self.catalog.region) else {
            throw .tableInUse(table.name, self.description(of: table).status)
        }
        var next = table
        next.options.archive = archive
        return self.proposeChange(table, to: next, response: .acknowledged)
    }

    private func planBulkLoadCompletion(of table: TableRecord, placementVersion placing: UInt64?)
        throws(ServiceError) -> OperationPlan
    {
        guard table.isBeingLoaded else { return .respond(.acknowledged) }
        guard placing == nil || placing == self.catalog.placementVersion(of: table.id) else {
            let text = "Table \(table.name) lost its partitions, and must be loaded again"
            throw ServiceError(.resourceInUse, text)
        }
        var next = table
        next.options.load?.isFilled = true
        return self.proposeChange(table, to: next, response: .acknowledged)
    }
}

extension Catalog {
    /// Returns a number that changes whenever a table is placed again during its creation.
    public func placementVersion(of table: TableID) -> UInt64 {
        self.initialPartitions(of: table).lowerBound.number
    }
}
