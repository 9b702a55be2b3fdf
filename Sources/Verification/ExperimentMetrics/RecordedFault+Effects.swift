import History

/// What each kind of fault means to the meters.
///
/// The switches have no default, so a new kind does not compile until it is classified.
extension RecordedFault {
    /// The part of the system that a fault acts on.
    enum Target {
        /// A region with its services.
        case region
        /// One copy of a service, which leaves the database as it is.
        case serviceCopy
        /// The requests of clients, or their route to a region.
        case requests
        case processes, links, disks, clocks
        /// Replication, indexes and streams, which no request waits for.
        case background
        case nothing
    }

    var target: Target {
        switch self.kind {
        case .regionDown: .region
        case .kill, .restart, .freeze: self.copies.isEmpty ? .processes : .serviceCopy
        case .endpoint, .request, .emptyDNS, .evacuation: .requests
        case .partition, .slow: .links
        case .disk: .disks
        case .clock: .clocks
        case .pauseReplication, .denyReplication, .pauseIndex, .pauseStream, .other: .background
        case .control, .surge: .nothing
        }
    }

    /// Whether the fault acts on the requests of clients, rather than inside the cluster.
    var affectsClients: Bool {
        switch self.target {
        case .region, .serviceCopy, .requests: true
        case .processes: !self.downRegions.isEmpty
        case .links, .disks, .clocks, .background, .nothing: false
        }
    }

    /// Whether the application's own processes may stop with the fault.
    var mayStopApplication: Bool {
        switch self.target {
        case .region, .serviceCopy: true
        case .requests, .processes, .links, .disks, .clocks, .background, .nothing: false
        }
    }

    /// Whether the start of the fault is a time at which the RPO can be measured.
    var hasRecoveryPoint: Bool {
        switch self.target {
        case .region, .requests, .processes, .links, .disks, .clocks, .background: true
        case .serviceCopy, .nothing: false
        }
    }

    /// The nodes that may stop serving reads.
    var absentNodes: [String] {
        switch self.target {
        case .region, .processes: self.nodes
        case .links: self.shape == .slow ? [] : self.splits.flatMap { $0.minority }
        case .serviceCopy, .requests, .disks, .clocks, .background, .nothing: []
        }
    }

    /// The nodes that cannot be part of a quorum.
    var disabledNodes: [String] {
        guard self.shape != .slow else { return [] }
        return switch self.target {
        case .region, .processes, .disks: self.nodes
        case .links: self.splits.filter { $0.isComplete }.flatMap { $0.minority }
        case .serviceCopy, .requests, .clocks, .background, .nothing: []
        }
    }

    /// Whether the fault slows a link between two nodes of one region.
    var slowsFollowers: Bool { self.kind == .slow && !self.splits.isEmpty }

    /// The smaller sides of links inside a region, and whether the other side has all other nodes.
    private var splits: [(minority: [String], isComplete: Bool)] {
        (self.links + self.links.map { $0.reversed }).flatMap { links in
            self.membership.compactMap { region in
                let side = region.nodes.filter(links.sources.contains)
                let others = region.nodes.count(where: links.destinations.contains)
                guard !side.isEmpty, side.count <= others else { return nil }
                return (side, side.count + others == region.nodes.count)
            }
        }
    }
}
