import AWSProtocols
import JSON
import Primitives

/// A target of a template: resources of one type, named or tagged, and how many of them.
struct Target: Sendable {
    private enum Selection: Sendable {
        case all
        case count(Int)
        case percent(Int)
    }

    /// What a target stands for in a cluster.
    enum Resolution: Equatable, Sendable {
        /// Tables, zones, or the region.
        case found([String])
        /// Nothing, for this reason; the template says whether that matters.
        case empty(String)
        /// A table that it names is not there, which always matters.
        case missing(String)
    }

    let name: String
    let type: String
    private(set) var arns: [ARNParts] = []
    let tags: [Tag]
    private let selection: Selection
    /// The zones that it keeps to; none means all.
    private(set) var zones: [String] = []

    var isOfTables: Bool { self.type == ResourceType.globalTable.rawValue }

    init(_ entry: JSONValue.Member) throws(ServiceFailure) {
        let members = try Members(entry.value, "Target \(entry.name)")
        self.name = entry.name
        self.type = try members.required("resourceType", max: 128)
        self.selection = try Self.selection(try members.required("selectionMode", max: 64))
        self.tags = (try members.tags("resourceTags").members ?? []).map {
            Tag($0.name, $0.value.string ?? "")
        }
        let parameters = try members.map("parameters", max: 1_024)
        let arns = try members.texts("resourceArns")
        guard arns.count <= Quotas.arnsMax else { throw .tooLong("resourceArns") }
        for arn in arns {
            guard let name = ARNParts(arn) else { throw .invalid("Invalid ARN: \(arn)") }
            self.arns.append(name)
        }
        guard arns.isEmpty || self.tags.isEmpty else {
            throw .invalid("Target \(entry.name) cannot have both resourceArns and resourceTags.")
        }
        guard !arns.isEmpty || !self.tags.isEmpty || parameters.json != [:] else {
            throw .invalid("Target \(entry.name) needs resourceArns, resourceTags or parameters.")
        }
        if let zone = parameters["availabilityZoneIdentifier"]?.string { self.zones = [zone] }
        for json in try members.list("filters") {
            let filter = try Members(json, "A filter")
            let path = try filter.required("path", max: 256)
            let values = try filter.texts("values")
            if ["AvailabilityZone", "AvailabilityZoneId"].contains(path) { self.zones = values }
            // To pass it over would break tables that the template spares.
            if self.isOfTables { throw .invalid("Atoll cannot filter tables by \(path).") }
        }
    }

    private static func selection(_ text: String) throws(ServiceFailure) -> Selection {
        if text == "ALL" { return .all }
        let word = text.prefix { $0 != "(" }
        if text.hasSuffix(")"), let number = Int(text.dropFirst(word.count + 1).dropLast()) {
            if word == "COUNT", number > 0 { return .count(number) }
            if word == "PERCENT", (1...100).contains(number) { return .percent(number) }
        }
        throw .invalid("'selectionMode' must be ALL, COUNT(n) or PERCENT(n), not \(text).")
    }

    // MARK: Resolution

    func resolve(in inventory: Inventory, _ random: inout SplitMix64) -> Resolution {
        let all = self.candidates(in: inventory)
        guard case .found(let names) = all else { return all }
        let count =
            switch self.selection {
            case .all: names.count
            case .count(let count): count
            case .percent(let percent): names.count * percent / 100
            }
        guard count > 0 else { return .empty("The share of \(names.count) is less than one.") }
        return .found(names.sorted().shuffled(using: &random).prefix(count).sorted())
    }

    private func candidates(in inventory: Inventory) -> Resolution {
        switch ResourceType(rawValue: self.type) {
        case nil: return .empty("Atoll has no resource of type \(self.type).")
        case .transitGateway, .role: return .found([inventory.region])
        case .subnet:
            let zones = inventory.zones.enumerated().filter { place, zone in
                self.zones.isEmpty || self.zones.contains { Self.word($0, means: zone, at: place) }
            }
            guard !zones.isEmpty else {
                return .empty(
                    "\(inventory.region) has no zone \(self.zones.joined(separator: ", "))."
                )
            }
            return .found(zones.map(\.element))
        case .globalTable: return self.arns.isEmpty ? self.tagged(inventory) : self.named(inventory)
        }
    }

    /// `use1-az2` is taken for the second zone, and a placeholder for the first.
    private static func word(_ word: String, means zone: String, at place: Int) -> Bool {
        word == zone || word.hasSuffix("-az\(place + 1)")
            || ARNParts.filled(word) == nil && place == 0
    }

    private func tagged(_ inventory: Inventory) -> Resolution {
        let tables = inventory.globalTables.filter { self.tags.allSatisfy($0.tags.contains) }
        guard !tables.isEmpty else {
            let tags = self.tags.map(\.text).joined(separator: " and ")
            return .empty("No global table in \(inventory.region) has the tag \(tags).")
        }
        return .found(tables.map(\.name))
    }

    private func named(_ inventory: Inventory) -> Resolution {
        let known = inventory.globalTables.map(\.name)
        for arn in self.arns {
            if let region = arn.region, region != inventory.region {
                return .missing("Its table is in \(region), the experiment in \(inventory.region).")
            }
            guard arn.name.map(known.contains) ?? !known.isEmpty else {
                let table = arn.name.map { " " + $0 } ?? ""
                return .missing("There is no global table\(table) in \(inventory.region).")
            }
        }
        return .found(known.filter { name in self.arns.contains { ($0.name ?? name) == name } })
    }
}
