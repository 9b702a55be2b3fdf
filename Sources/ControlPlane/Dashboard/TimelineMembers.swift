import JSON

/// The regions, nodes and links to which the columns and indexes of a timeline refer.
struct TimelineMembers: Sendable {
    let regions: [ClusterTimeline.Region]
    let nodes: [ClusterTimeline.Node]
    /// Every ordered pair of regions.
    let links: [(from: Int, to: Int)]

    init(regions: [ClusterTimeline.Region], nodes: [ClusterTimeline.Node]) {
        self.regions = regions
        self.nodes = nodes
        self.links = regions.indices.flatMap { from in
            regions.indices.filter { $0 != from }.map { (from, $0) }
        }
    }

    var json: JSONValue {
        [
            "regions": .array(
                self.regions.map {
                    ["name": .string($0.name), "port": $0.port.map { .integer($0) } ?? .null]
                }
            ),
            "nodes": .array(self.nodes.map(\.json)),
            "ways": .array(self.links.map { .array([.integer($0.from), .integer($0.to)]) }),
        ]
    }

    /// Returns the names of the regions that `other` lacks, and of the nodes that it lacks in its
    /// own regions.
    func names(missingFrom other: TimelineMembers) -> [String] {
        let (regions, nodes) = (Set(other.regions.map(\.name)), Set(other.nodes.map(\.name)))
        return self.regions.map(\.name).filter { !regions.contains($0) }
            + self.nodes.filter {
                regions.contains(self.regions[$0.region].name) && !nodes.contains($0.name)
            }.map(\.name)
    }
}

/// Converts the columns and indexes of a timeline from one membership to another, by name.
///
/// It drops whatever belongs to a member that has left. A member that has joined gets no values.
struct TimelineReindexer {
    private let source: TimelineMembers
    /// The new index of each former region and node; nil if it has left.
    private let newRegions: [Int?]
    private let newNodes: [Int?]
    /// The former index of each new region, node and link; nil if it has joined.
    private let formerRegions: [Int?]
    private let formerNodes: [Int?]
    private let formerLinks: [Int?]

    init(from source: TimelineMembers, to target: TimelineMembers) {
        let regions = (source.regions.map(\.name), target.regions.map(\.name))
        let nodes = (source.nodes.map(\.name), target.nodes.map(\.name))
        let formerRegions = regions.1.map(regions.0.firstIndex)
        self.source = source
        self.newRegions = regions.0.map(regions.1.firstIndex)
        self.newNodes = nodes.0.map(nodes.1.firstIndex)
        self.formerRegions = formerRegions
        self.formerNodes = nodes.1.map(nodes.0.firstIndex)
        self.formerLinks = target.links.map { link in
            let (from, to) = (formerRegions[link.from], formerRegions[link.to])
            return source.links.firstIndex { $0.from == from && $0.to == to }
        }
    }

    func reindex(_ fault: TimelineFault) -> TimelineFault {
        var fault = fault
        fault.regions = fault.regions.compactMap { self.newRegions[$0] }
        fault.nodes = fault.nodes.compactMap { self.newNodes[$0] }
        return fault
    }

    func reindex(_ event: TimelineEvent) -> TimelineEvent {
        guard event.kind == .conflict else { return event }
        var (event, conflict) = (event, event.conflict)
        for side in ["winner", "loser"] { conflict[side] = self.reindex(region: conflict[side]) }
        event.conflict = conflict
        return event
    }

    /// Converts a serialized sample.
    func reindex(sample bytes: [UInt8]) -> [UInt8] {
        guard let json = try? JSONValue(parsing: bytes),
            var sample = TimelineSample(
                json,
                regions: self.source.regions.count,
                nodes: self.source.nodes.count,
                links: self.source.links.count
            )
        else { preconditionFailure("a stored sample cannot be parsed") }
        var unused = TimelineSample.RegionLink()
        unused.markNoCommonGlobalTable()
        sample.regions = Self.select(self.formerRegions, from: sample.regions, or: .init())
        sample.nodes = Self.select(self.formerNodes, from: sample.nodes, or: .init(state: "absent"))
        sample.links = Self.select(self.formerLinks, from: sample.links, or: unused)
        sample.configuredLag = sample.configuredLag?.array.map {
            .array(Self.select(self.formerLinks, from: $0, or: .null))
        }
        sample.stranded = self.reindex(sample.stranded, members: ["region"])
        sample.triggers = self.reindex(sample.triggers, region: \.region)
        sample.caches = self.reindex(sample.caches, region: \.region)
        for index in sample.strong.indices {
            let voters = sample.strong[index].voters
            sample.strong[index].voters = self.reindex(voters, region: \.region)
        }
        sample.route = sample.route.map(self.reindex(route:))
        sample.application = sample.application.map(self.reindex(application:))
        // `clocks` needs no conversion, because the members of a multi-host cluster are fixed.
        return sample.json.serialized()
    }

    private func reindex(route: TimelineSample.GlobalEndpointState)
        -> TimelineSample.GlobalEndpointState
    {
        var route = route
        route.targets = route.targets?.compactMap { self.newRegions[$0] }
        if !route.regions.isEmpty {
            route.regions = Self.select(self.formerRegions, from: route.regions, or: nil)
        }
        return route
    }

    private func reindex(application: JSONValue) -> JSONValue {
        var application = application
        let copies = application.arrayMember("copies")
        application["copies"] = .array(self.reindex(copies, members: ["region"]))
        guard var router = application["router"] else { return application }
        let (states, flows) = (router.arrayMember("regions"), router.arrayMember("flows"))
        router["target"] = self.reindex(region: router["target"])
        router["regions"] = .array(Self.select(self.formerRegions, from: states, or: .null))
        router["flows"] = .array(self.reindex(flows, members: ["from", "to"]))
        application["router"] = router
        return application
    }

    private func reindex(region: JSONValue?) -> JSONValue {
        region?.int.flatMap { self.newRegions[$0] }.map { .integer($0) } ?? .null
    }

    /// Converts objects in which these members are the indexes of regions.
    private func reindex(_ entries: [JSONValue], members: [String]) -> [JSONValue] {
        entries.compactMap { entry -> JSONValue? in
            var entry = entry
            for name in members { entry[name] = self.reindex(region: entry[name]) }
            return members.allSatisfy { entry[$0]?.int != nil } ? .some(entry) : .none
        }
    }

    private func reindex<Entry>(_ entries: [Entry], region: WritableKeyPath<Entry, Int>) -> [Entry]
    {
        entries.compactMap { entry in
            guard let index = self.newRegions[entry[keyPath: region]] else { return nil }
            var entry = entry
            entry[keyPath: region] = index
            return entry
        }
    }

    private static func select<Value>(_ indexes: [Int?], from column: [Value], or absent: Value)
        -> [Value]
    {
        indexes.map { index in
            guard let index, index < column.count else { return absent }
            return column[index]
        }
    }
}
