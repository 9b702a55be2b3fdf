import AWSProtocols
import JSON
import Primitives

/// The operations on clusters, their nodes and their tags.
extension DaxService {
    mutating func createCluster(_ input: DaxInput) throws(ServiceFailure) -> JSONValue {
        let name = try input.identifier("ClusterName", of: "Cluster ID", max: 20)
        var cluster = ClusterRecord(name: name, slot: self.sight.freeSlot ?? 0, isNew: true)
        try Self.takeFixedDetails(input, into: &cluster)
        try cluster.takeDetails(input)
        try cluster.takeTags(try input.list("Tags") ?? [])
        guard !self.clusters.contains(where: { $0.name == name }) else {
            throw ServiceFailure("ClusterAlreadyExistsFault", "Cluster \(name) already exists.")
        }
        guard !cluster.isDeclared else {
            throw .value("The name \(name) is kept for the topology's cluster; choose another.")
        }
        try self.takeParameterGroup(input, into: &cluster)
        if let group = try input.text("SubnetGroupName") {
            cluster.subnetGroup = self.subnetGroups[try self.subnetGroup(group)].name
        }
        guard self.orders.count + self.sight.elsewhere.count < DaxQuotas.clusters else {
            throw ServiceFailure(
                "ClusterQuotaForCustomerExceededFault",
                "Atoll supports at most \(DaxQuotas.clusters) clusters in all regions; delete "
                    + "one."
            )
        }
        let count = try input.need("ReplicationFactor", try input.integer("ReplicationFactor"))
        guard count >= 1 else { throw .value("ReplicationFactor must be at least 1.") }
        try self.grow(&cluster, to: count, input)
        guard self.sight.freeSlot != nil else {
            throw ServiceFailure(
                "InsufficientClusterCapacityFault",
                "No range of ports is free from \(self.sight.firstPort) on; set another first "
                    + "port with 'ports: {dax: PORT}' in the topology file."
            )
        }
        self.clusters.append(cluster)
        self.tell("Cluster created with \(count) node(s)", of: name)
        return self.output(cluster)
    }

    /// What only CreateCluster says.
    private static func takeFixedDetails(_ input: DaxInput, into cluster: inout ClusterRecord)
        throws(ServiceFailure)
    {
        let (type, role) = (try input.required("NodeType"), try input.required("IamRoleArn"))
        guard type.hasPrefix("dax.") else { throw .value("The node type \(type) is not valid.") }
        guard role.hasPrefix("arn:") else { throw .value("ARNs must start with 'arn:': \(role)") }
        guard try input.text("ClusterEndpointEncryptionType") ?? "NONE" == "NONE" else {
            throw .value(
                "Atoll's DAX has no TLS: leave ClusterEndpointEncryptionType out, or set it to "
                    + "NONE, and connect to dax:// in place of daxs://."
            )
        }
        guard try input.text("NetworkType") ?? "ipv4" == "ipv4" else {
            throw .value("Atoll's DAX listens on 127.0.0.1 only: NetworkType must be ipv4.")
        }
        cluster.details["NodeType"] = .string(type)
        cluster.details["IamRoleArn"] = .string(role)
        let kind = "a structure with the boolean Enabled"
        if try input.value("SSESpecification", as: kind, { $0["Enabled"]?.bool }) == true {
            cluster.details["SSEDescription"] = ["Status": "ENABLED"]
        }
    }

    private func takeParameterGroup(_ input: DaxInput, into cluster: inout ClusterRecord)
        throws(ServiceFailure)
    {
        guard let name = try input.text("ParameterGroupName") else { return }
        let group = self.parameterGroups[try self.parameterGroup(name)]
        guard group.name != ParameterGroup.declaredName else {
            throw .groupState("\(group.name) is reserved for the topology's cluster.")
        }
        cluster.parameterGroup = group.name
    }

    /// Adds nodes at the lowest free places.
    private func grow(_ cluster: inout ClusterRecord, to count: Int, _ input: DaxInput)
        throws(ServiceFailure)
    {
        guard count <= DaxQuotas.nodesPerCluster else {
            let message = "A cluster can have at most \(DaxQuotas.nodesPerCluster) nodes."
            throw ServiceFailure("NodeQuotaForClusterExceededFault", message)
        }
        let added = count - cluster.nodes.count
        let running = (self.orders + self.sight.elsewhere).reduce(0) { $0 + $1.nodes.count }
        guard running + added <= DaxQuotas.nodes else {
            throw ServiceFailure(
                "NodeQuotaForCustomerExceededFault",
                "Atoll starts at most \(DaxQuotas.nodes) nodes in all regions; \(running) run."
            )
        }
        let zones = try self.zones(input)
        guard zones.isEmpty || zones.count == added else {
            throw .combination("AvailabilityZones must name one zone for each new node.")
        }
        let taken = cluster.nodes.map(\.place)
        let places = (0..<DaxQuotas.nodesPerCluster).filter { !taken.contains($0) }.prefix(added)
        for (index, place) in places.enumerated() {
            let usual = self.sight.zones
            let zone = zones.isEmpty ? usual[place % usual.count] : zones[index]
            cluster.nodes.append(
                .init(place: place, zone: zone, createdAt: .seconds(self.now), errand: .creating)
            )
        }
        cluster.nodes.sort { $0.place < $1.place }
    }

    /// Their letters, of which any will do: programs are written for the zones of AWS.
    private func zones(_ input: DaxInput) throws(ServiceFailure) -> [String] {
        var zones: [String] = []
        for name in try input.texts("AvailabilityZones") ?? [] {
            let zone = name.dropFirst(self.region.count)
            guard name.hasPrefix(self.region), (1...8).contains(zone.count),
                zone.allSatisfy({ $0.isASCII && $0.isLowercase })
            else { throw .value("\(name) is not an availability zone of \(self.region).") }
            zones.append(String(zone))
        }
        return zones
    }

    func describeClusters(_ input: DaxInput) throws(ServiceFailure) -> JSONValue {
        let names = try input.texts("ClusterNames") ?? []
        let places = try names.map(self.cluster)
        let chosen = self.clusters.indices.filter { names.isEmpty || places.contains($0) }
            .map { self.clusters[$0] }
        return try input.page(
            "Clusters",
            chosen.map { ($0.name, $0.json(in: self.region, self.sight)) }
        )
    }

    mutating func updateCluster(_ input: DaxInput) throws(ServiceFailure) -> JSONValue {
        try self.change(input) { service, cluster throws(ServiceFailure) in
            try cluster.takeDetails(input)
            try service.takeParameterGroup(input, into: &cluster)
            return "Cluster modified"
        }
    }

    mutating func increase(_ input: DaxInput) throws(ServiceFailure) -> JSONValue {
        let count = try Self.newCount(input)
        return try self.change(input) { service, cluster throws(ServiceFailure) in
            guard count > cluster.nodes.count else {
                throw .value("NewReplicationFactor must be more than \(cluster.nodes.count).")
            }
            try service.grow(&cluster, to: count, input)
            return "Replication factor increased to \(count)"
        }
    }

    /// Removes the named nodes, or else the last ones; all must be in the given zones, if any.
    mutating func decrease(_ input: DaxInput) throws(ServiceFailure) -> JSONValue {
        let (count, zones) = (try Self.newCount(input), try self.zones(input))
        let ids = try input.texts("NodeIdsToRemove") ?? []
        var removed: [JSONValue] = []
        var output = try self.change(input) { _, cluster throws(ServiceFailure) in
            let surplus = cluster.nodes.count - count
            guard count >= 1, surplus >= 1 else {
                throw .value(
                    "NewReplicationFactor must be at least 1 and less than \(cluster.nodes.count)."
                )
            }
            let candidates = cluster.nodes.filter { zones.isEmpty || zones.contains($0.zone) }
            let named = try ids.map(cluster.place(ofNode:))
            let places = Set(ids.isEmpty ? candidates.suffix(surplus).map(\.place) : named)
            guard places.count == surplus, places.isSubset(of: candidates.map(\.place)) else {
                throw .combination("The zones or ids must name \(surplus) node(s) to remove.")
            }
            let leaving = cluster.nodes.filter { places.contains($0.place) }
            removed = leaving.map { .string(cluster.id(of: $0)) }
            cluster.nodes.removeAll { places.contains($0.place) }
            return "Replication factor decreased to \(count)"
        }
        output["Cluster"]?["Status"] = "modifying"
        output["Cluster"]?["NodeIdsToRemove"] = .array(removed)
        return output
    }

    private static func newCount(_ input: DaxInput) throws(ServiceFailure) -> Int {
        try input.need("NewReplicationFactor", try input.integer("NewReplicationFactor"))
    }

    mutating func reboot(_ input: DaxInput) throws(ServiceFailure) -> JSONValue {
        let index = try self.cluster(try input.required("ClusterName"))
        var cluster = self.clusters[index]
        let id = try input.required("NodeId")
        let place = try cluster.place(ofNode: id)
        try Self.checkIsAvailable(cluster)
        for node in cluster.nodes.indices where cluster.nodes[node].place == place {
            cluster.nodes[node].errand = .rebooting
        }
        self.clusters[index] = cluster
        self.reboots.append((cluster.name, place))
        self.tell("Node \(id) rebooted", of: cluster.name)
        return self.output(cluster)
    }

    /// In any state, so that one whose nodes cannot start can be got rid of.
    mutating func deleteCluster(_ input: DaxInput) throws(ServiceFailure) -> JSONValue {
        let cluster = self.clusters.remove(at: try self.cluster(try input.required("ClusterName")))
        try Self.checkIsOurs(cluster)
        self.tell("Cluster deleted", of: cluster.name)
        var output = self.output(cluster)
        output["Cluster"]?["Status"] = "deleting"
        return output
    }

    mutating func tags(_ operation: DaxOperation, _ input: DaxInput) throws(ServiceFailure)
        -> JSONValue
    {
        let arn = try input.required("ResourceName")
        let parts = arn.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 6, parts[2] == "dax", parts[5].hasPrefix("cache/") else {
            throw ServiceFailure("InvalidARNFault", "\(arn) is not the ARN of a cluster.")
        }
        guard parts[3] == self.region else { throw .noCluster(arn) }
        let index = try self.cluster(String(parts[5].dropFirst("cache/".count)))
        guard operation != .listTags else {
            let tags = JSONValue.tags(self.clusters[index].tags).array ?? []
            return try input.page("Tags", tags.map { ($0["Key"]?.string ?? "", $0) })
        }
        try Self.checkIsOurs(self.clusters[index])
        if operation == .tagResource {
            try self.clusters[index].takeTags(try input.need("Tags", try input.list("Tags")))
        } else {
            for key in try input.need("TagKeys", try input.texts("TagKeys"))
            where self.clusters[index].tags.removeValue(forKey: key) == nil {
                throw ServiceFailure("TagNotFoundFault", "Tag \(key) not found.")
            }
        }
        return ["Tags": .tags(self.clusters[index].tags)]
    }

    // MARK: Finding

    private func cluster(_ name: String) throws(ServiceFailure) -> Int {
        guard let index = self.clusters.firstIndex(where: { $0.name == name.lowercased() }) else {
            throw .noCluster(name)
        }
        return index
    }

    /// Changes the cluster that a request names; `body` returns the event.
    private mutating func change(
        _ input: DaxInput,
        _ body: (DaxService, inout ClusterRecord) throws(ServiceFailure) -> String
    ) throws(ServiceFailure) -> JSONValue {
        let index = try self.cluster(try input.required("ClusterName"))
        var cluster = self.clusters[index]
        try Self.checkIsOurs(cluster)
        try Self.checkIsAvailable(cluster)
        let event = try body(self, &cluster)
        self.clusters[index] = cluster
        self.tell(event, of: cluster.name)
        return self.output(cluster)
    }

    private static func checkIsOurs(_ cluster: ClusterRecord) throws(ServiceFailure) {
        guard cluster.isDeclared else { return }
        throw ServiceFailure(
            "InvalidClusterStateFault",
            "Cluster \(cluster.name) is declared by the topology: edit 'dax' there, then run "
                + "\"atoll cluster apply\"."
        )
    }

    private static func checkIsAvailable(_ cluster: ClusterRecord) throws(ServiceFailure) {
        guard cluster.status != "available" else { return }
        let message = "Cluster \(cluster.name) is \(cluster.status), and must be available."
        throw ServiceFailure("InvalidClusterStateFault", message)
    }

    private func output(_ cluster: ClusterRecord) -> JSONValue {
        ["Cluster": cluster.json(in: self.region, self.sight)]
    }
}

extension ServiceFailure {
    fileprivate static func noCluster(_ name: String) -> ServiceFailure {
        ServiceFailure("ClusterNotFoundFault", "Cluster \(name) not found.")
    }
}
