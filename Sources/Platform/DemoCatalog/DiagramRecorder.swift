import JSON

/// Derives a guided demo's diagram from the items and faults that it sees after each action.
///
/// Of the versions that one action writes to an item in a region, it sees only the last.
struct DiagramRecorder {
    let regions: [String]
    private(set) var events: [DiagramEvent] = []
    /// The versions that each region has received, as `REGION ID`.
    private var seen: Set<String> = []
    private var faultIDs: Set<String> = []

    init(regions: [String]) { self.regions = regions }

    /// Forgets the events of the setup.
    mutating func reset() { self.events = [] }

    /// Takes the faults of `GET /v1/faults`, whose titles have the form `clock eu-west-1 +5s`.
    mutating func observe(faults: [JSONValue]) {
        let drawn = faults.filter { $0["kind"] != "pause-replication" }
        if drawn.isEmpty, !self.faultIDs.isEmpty {
            self.events.append(DiagramEvent(.heal, region: 0))
            self.faultIDs = []
        }
        for fault in drawn where self.faultIDs.insert(fault["id"]?.displayText ?? "").inserted {
            let words = (fault["title"]?.displayText ?? "").split(separator: " ").map(String.init)
            let named = words.compactMap(self.regions.firstIndex)
            guard let region = named.first else { continue }
            let label = words.filter { !self.regions.contains($0) }.joined(separator: " ")
            var event = DiagramEvent(.fault, region: region, label: label)
            if fault["kind"] == "partition" { event.cutOff = Array(named.dropFirst()) }
            self.events.append(event)
        }
    }

    /// Takes the response of `POST /v1/item` for the item with the ID `name`.
    mutating func observe(item report: JSONValue, named name: String) {
        for copy in report.arrayMember("regions") {
            guard let version = copy["current"], let timestamp = version["timestamp"]?.string,
                let region = self.findRegion(copy["region"]),
                let origin = self.findRegion(version["writtenIn"])
            else { continue }
            let id = "\(name) \(timestamp)"
            if self.seen.insert("\(origin) \(id)").inserted {
                let label = DiagramEvent.describe(
                    version["item"] ?? .null,
                    named: name,
                    key: ["id": true]
                )
                var write = DiagramEvent(.write, region: origin, id: id, label: label)
                write.timestamp = DiagramEvent.formatTimestamp(
                    version.uint64Member("writtenAtMs") * 1_000_000
                )
                self.events.append(write)
            }
            if self.seen.insert("\(region) \(id)").inserted {
                self.events.append(DiagramEvent(.deliver, region: region, id: id))
            }
        }
        // A loser ends at the next delivery of its item to its region.
        for conflict in report.arrayMember("conflicts") {
            guard let side = conflict["loser"], let region = self.findRegion(side["region"]) else {
                continue
            }
            let loser = "\(name) \(side["time"]?.displayText ?? "").\(side.uint64Member("rank"))"
            guard let write = self.events.firstIndex(where: { $0.id == loser }),
                let index = self.events[write...].firstIndex(where: {
                    $0.kind == .deliver && $0.region == region && $0.id.hasPrefix(name + " ")
                })
            else { continue }
            self.events[index].winner = self.events[index].id
            self.events[index].loser = loser
        }
    }

    private func findRegion(_ name: JSONValue?) -> Int? {
        name?.string.flatMap(self.regions.firstIndex)
    }
}
