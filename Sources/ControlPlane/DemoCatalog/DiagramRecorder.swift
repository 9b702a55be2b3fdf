import CommandKit
import JSON

/// Derives a guided demo's diagram from the items and faults that it sees after each action.
///
/// Of the versions that one action writes to an item in a region, it sees only the last.
struct DiagramRecorder {
    let regions: [String]
    private(set) var events: [DiagramEvent] = []
    /// The versions that each region has received, as `REGION ID`.
    private var seen: Set<String> = []
    private var faultCount = 0

    init(regions: [String]) { self.regions = regions }

    /// Forgets the events of the setup.
    mutating func reset() { self.events = [] }

    /// Takes the requests of the active faults, oldest first, and draws the cuts and the clocks.
    mutating func observe(faults: [JSONValue]) {
        if faults.count < self.faultCount { self.events.append(DiagramEvent(.heal, region: 0)) }
        for fault in faults.dropFirst(self.faultCount)
        where ["partition", "clock"].contains(fault["kind"]) {
            guard let region = self.findRegion(fault["a"] ?? fault["target"]) else { continue }
            var event = DiagramEvent(.fault, region: region)
            if let offset = fault["offsetNs"]?.int {
                event.label = "clock " + DisplayFormat.signedDuration(Int64(offset))
            }
            if let other = self.findRegion(fault["b"]) { event.cutOff = [other] }
            self.events.append(event)
        }
        self.faultCount = faults.count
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

    /// Marks the adjacent writes from an index on as one transaction.
    mutating func joinWrites(from start: Int) {
        for index in self.events.indices.dropFirst(start + 1) {
            self.events[index].joinsPrevious =
                self.events[index].kind == .write && self.events[index - 1].kind == .write
        }
    }

    private func findRegion(_ name: JSONValue?) -> Int? {
        name?.string.flatMap(self.regions.firstIndex)
    }
}
