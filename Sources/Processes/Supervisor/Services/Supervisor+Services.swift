import CommandKit
import EventLoop
import JSON
import Topology

/// The services beside DynamoDB, and what each is given of the cluster.
extension Supervisor {
    /// Not before the directory is prepared: hosts read what was kept there.
    func makeServices() -> ServiceDesk {
        let context = ServiceContext(
            loop: self.loop,
            shelf: self.makeShelf(),
            regions: { [unowned self] in self.regionNames },
            note: { [unowned self] in self.note(CellText.line($0)) },
            isOpenToOthers: !self.options.address.isLoopback
        )
        let ask: ScalingHost.Ask = { [unowned self] operation, body, region in
            await RegionQuestions(fleet: self).ask(operation, body, in: region)
        }
        let surroundings = BackupHost.Surroundings(
            directory: self.directory,
            isAttached: self.file.hasHosts,
            ask: ask,
            tables: { [unowned self] in self.topology.tables },
            ports: { [unowned self] in self.portsForJobs },
            program: { [unowned self] () throws(ClusterError) in
                try self.programs.file(toStart: .own)
            }
        )
        let dax = DaxHost(context, self.dax) { [unowned self] in
            (self.topology, self.ports, self.options.portOffset)
        }
        let desk = ServiceDesk(context, BackupHost(context, surroundings), dax)
        desk.monitoring.show(self.usage) { [unowned self] in self.topology.tables.capacity }
        desk.add(ScalingHost(context, desk.monitoring, ask: ask))
        desk.add(FISHost(context, desk.monitoring, FaultBench(of: self)))
        desk.add(RecoveryClusterHost(self.routes))
        desk.add(KeyHost(context, self, desk.backups))
        return desk
    }

    func makeShelf() -> ServiceShelf {
        ServiceShelf(
            folder: self.directory.services,
            isSynced: self.topology.durability == .disk,
            isOurs: { [unowned self] in !self.hasLostDirectory },
            warn: { [unowned self] in self.note(self.style.yellow("warning: ") + $0) }
        )
    }

    private var portsForJobs: JSONValue {
        let nodes = self.regionNames.map { region in
            let ports = self.members.filter { $0.region == region }.map(\.port)
            return JSONValue.Member(region, .array(ports.map { .integer($0) }))
        }
        return [
            "nodes": .object(nodes), "gateway": .integer(self.ports.gateway),
            "storageKeys": self.locks.storageKeys.map { .string($0) } ?? .null,
            "isClosedInside": .bool(self.locks.isClosedInside),
        ]
    }
}
