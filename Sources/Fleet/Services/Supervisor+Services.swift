import EventLoop
import Topology

/// The services beside DynamoDB, and what each is given of the cluster.
extension Supervisor {
    /// Not before the directory is prepared: hosts read what was kept there.
    func makeServices() -> ServiceDesk {
        let shelf = ServiceShelf(
            folder: self.directory.services,
            isOurs: { [unowned self] in !self.hasLostDirectory },
            warn: { [unowned self] in self.note(self.style.yellow("warning: ") + $0) }
        )
        let context = ServiceContext(
            loop: self.loop,
            shelf: shelf,
            regions: { [unowned self] in self.regionNames },
            note: { [unowned self] in self.note(CellText.line($0)) },
            isOpenToOthers: !self.options.address.isLoopback
        )
        let desk = ServiceDesk(context)
        desk.monitoring.show(self.usage) { [unowned self] in self.topology.tables.capacity }
        desk.add(
            ScalingHost(context, desk.monitoring) { [unowned self] operation, body, region in
                await RegionQuestions(fleet: self).ask(operation, body, in: region)
            }
        )
        desk.add(FISHost(context, desk.monitoring, FaultBench(of: self)))
        return desk
    }
}
