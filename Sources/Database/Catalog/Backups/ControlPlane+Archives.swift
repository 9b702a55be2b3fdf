import DynamoAPI
import Placement
public import Primitives

/// What the keeper of backups asks: that tables be archived, and that new ones wait to be filled.
extension ControlPlane {
    func decide(_ operation: ArchiveOperation) throws(ServiceError) -> Decision {
        switch operation {
        case .order(let known, let archive): return try self.order(archive, try self.table(known))
        case .list:
            let tables = self.catalog.tables.compactMap { table in
                let id = { table.resourceID(in: self.regionName).text }
                return table.options.archive.map {
                    ArchivedTable(.init(name: table.name, id: id()), $0, version: table.version)
                }
            }
            return .answer(.archives(tables))
        case .beginLoad(let request, let load):
            let present = self.catalog.table(named: request.table)
            guard let present, present.options.load?.job == load.job else {
                return try self.create(request, load: load)
            }
            return .answer(.tableChanged(self.description(of: present)))
        case .endLoad(let known, let placing):
            return try self.endLoad(of: try self.table(known), placing)
        case .abandonLoad(let known):
            let table = try self.table(known)
            // One that serves is its clients'.
            guard table.options.load != nil else { return .answer(.noted) }
            return .propose(self.rounds.removal(of: table), table: table.name)
        }
    }

    private func table(_ known: KnownTable) throws(ServiceError) -> TableRecord {
        let table = try self.table(named: known.name)
        guard table.resourceID(in: self.regionName).text == known.id else {
            throw .tableNotFound(known.name)
        }
        return table
    }

    private func order(_ archive: TableArchive?, _ table: TableRecord) throws(ServiceError)
        -> Decision
    {
        guard table.options.archive != archive else { return .answer(.noted) }
        guard archive == nil || table.serves(in: self.catalog.region) else {
            throw .tableInUse(table.name, self.description(of: table).status)
        }
        var next = table
        next.options.archive = archive
        return self.change(table, to: next, answer: .noted)
    }

    private func endLoad(of table: TableRecord, _ placing: UInt64?) throws(ServiceError) -> Decision
    {
        guard table.isBeingLoaded else { return .answer(.noted) }
        guard placing == nil || placing == self.catalog.placing(of: table.id) else {
            let text = "Table \(table.name) lost its partitions, and must be loaded again"
            throw ServiceError(.resourceInUse, text)
        }
        var next = table
        next.options.load?.isFilled = true
        return self.change(table, to: next, answer: .noted)
    }
}

extension Catalog {
    /// Differs once a table that is being made was placed anew.
    public func placing(of table: TableID) -> UInt64 {
        self.firstPlaced(of: table).lowerBound.number
    }
}
