import Catalog
import DataModel
import DynamoAPI
import GlobalReplication
import PartitionStore
import Placement
import Primitives
import RaftGroups

/// Table operations, which the ``ControlPlane`` validates and the catalog applies.
extension Node {
    private var controlPlane: ControlPlane {
        ControlPlane(
            self.catalog,
            self.reconciler,
            self.settings.layout,
            partitionsPerTable: self.settings.partitionsPerTable,
            wall: self.turn.wall,
            hasKinesis: self.settings.hasKinesis,
            limitsChanges: self.admission.isThrottling
        )
    }

    var keyController: TableKeyService {
        TableKeyService(
            self.keys.book,
            self.catalog,
            self.settings.layout,
            self.settings.time,
            now: self.turn.clocks.unskewed
        )
    }

    /// Executes a table operation on the catalog leader.
    ///
    /// `free` lists the regions that have confirmed that a new replica's name is unused.
    mutating func executeTableOperation(
        _ operation: TableOperation,
        _ origin: Origin,
        retryUntil: Instant,
        free: [RegionID] = []
    ) {
        var hasItems = false
        if case .update(let request) = operation, request.isStrong,
            let table = self.catalog.table(named: request.table)
        {
            hasItems = self.description(of: table).itemCount > 0
        }
        do throws(ServiceError) {
            let admitted = try self.keyController.resolvingKeys(in: operation)
            switch try self.controlPlane.decide(admitted, free: free, hasItems: hasItems) {
            case .respond(let response): self.succeed(origin, response)
            case .describe(let table):
                self.succeed(origin, .table(self.description(of: table)))
            case .propose(let command, let table, let reply):
                try self.features.check(command)
                var caller = CatalogRequest(operation, origin, retryUntil: retryUntil, table: table)
                caller.response = reply
                guard self.requests.changes.begin(caller) else { return }
                self.proposeToCatalog(command, .client(caller))
            case .checkNameIsFree(let region):
                guard case .update(let request) = operation else {
                    preconditionFailure("only an UpdateTable adds replicas")
                }
                let name = request.table
                var caller = CatalogRequest(operation, origin, retryUntil: retryUntil, table: name)
                caller.free = free
                self.checkTableExists(caller, in: region)
            case .dissolve(let id):
                let name = self.catalog.table(id)!.name
                let caller = CatalogRequest(operation, origin, retryUntil: retryUntil, table: name)
                guard self.dissolves.begin(caller, of: id, now: self.turn.now) else {
                    throw .resourceChanging
                }
                self.requestSurvivors()
            }
        } catch {
            if self.queue(operation, origin, after: error, until: retryUntil) { return }
            self.fail(origin, error)
        }
    }

    /// Makes the first partition of each dissolving MRSC table propose a survivor to its shared
    /// log.
    mutating func requestSurvivors() {
        for (partition, log) in self.dissolves.logsNeedingSurvivor(self.catalog, self.groups) {
            if self.localLeader(of: partition.id) != nil {
                self.proposeSurvivor(partition.id, log: log)
            } else if let node = self.forwardingTarget(for: partition) {
                self.outbox.send(.survive(partition.id, log: log), to: node)
            }
        }
    }

    mutating func proposeSurvivor(_ partition: PartitionID, log: UInt64) {
        // Raise the format first, so that an older binary never reads the entry.
        self.features.hasSurvivors = true
        self.groups[partition: partition]?.proposeSurvivor(log: log, &self.turn)
    }

    /// Responds to dissolve requests that are decided or have timed out.
    mutating func finishDissolves() {
        for (request, outcome) in self.dissolves.removeFinished(self.catalog, now: self.turn.now) {
            switch outcome {
            case .survives(let table): self.respond(to: request, changing: table)
            case .overtaken:
                self.park(.table(request.operation), request.origin, request.retryUntil)
            case .undecided: self.fail(request.origin, .noSurvivor)
            }
        }
    }

    /// The table as `DescribeTable` shows it, with the items that this node holds of it.
    func description(of table: TableRecord) -> TableDescription {
        var description = self.controlPlane.description(of: table)
        if table.options.encryption != nil { self.keyController.describe(table, in: &description) }
        self.describeBackfills(of: table, in: &description)
        // This status is only for client waiters; it does not block other changes.
        if table.openingStream != nil, description.status == .active {
            description.status = .updating
        }
        for partition in self.catalog.partitions(of: table.id) {
            guard let local = self.groups[partition: partition.id]?.partition else { continue }
            description.itemCount += local.itemCount
            description.sizeBytes += local.sizeBytes
            for (position, counts) in local.localCounts.enumerated() {
                description.locals[position].itemCount += counts.items
                description.locals[position].sizeBytes += counts.bytes
            }
        }
        for index in table.options.globals {
            let list: WritableKeyPath<TableDescription, [IndexDescription]> =
                index.isVector ? \.vectors : \.globals
            let offset = description[keyPath: list].firstIndex { $0.definition.name == index.name }
            guard let offset else { continue }
            for partition in self.catalog.partitions(of: index.id) {
                guard let local = self.groups[partition: partition.id]?.partition else { continue }
                description[keyPath: list][offset].itemCount += local.itemCount
                description[keyPath: list][offset].sizeBytes += local.sizeBytes
            }
        }
        return description
    }
}
