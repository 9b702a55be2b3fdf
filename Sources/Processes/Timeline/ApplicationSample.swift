import ControlAPI
import JSON

extension ApplicationStatus {
    /// Describes the changes since an earlier status that no fault announces.
    func describeChanges(since former: ApplicationStatus?) -> [String] {
        guard let former, former.run == self.run else { return [] }
        var changes = zip(former.copies, self.copies).compactMap { old, new -> String? in
            guard old != new else { return nil }
            if new.state == "exited" { return "\(new.name) exited by itself" }
            return new.state == "running" && new.restarts > 0 ? "\(new.name) is running again" : nil
        }
        if let old = former.router, let new = self.router, old.target != new.target,
            new.policy != "weighted"
        {
            changes.append("the router sends customers to \(new.target ?? "no region")")
        }
        return changes
    }

    /// Returns the `application` of a timeline sample, which refers to regions by index.
    func timelineMetrics(for regions: [String]) -> JSONValue {
        let copies = self.copies.compactMap { copy -> JSONValue? in
            guard let region = regions.firstIndex(of: copy.region) else { return nil }
            return [
                "service": .string(copy.service), "region": .integer(region),
                "state": .string(copy.state), "restarts": .integer(copy.restarts),
            ]
        }
        guard let router = self.router else { return ["copies": .array(copies)] }
        let states = regions.map { name -> JSONValue in
            guard let region = router.regions.first(where: { $0.region == name }) else {
                return .null
            }
            let calls = UInt64(exactly: region.callsPerSecond.rounded())
            return [
                "healthy": .bool(region.healthy), "on": .bool(region.on),
                "calls": calls.map { .integer($0) } ?? .null,
            ]
        }
        let flows = (router.flows ?? []).compactMap { flow -> JSONValue? in
            guard let from = regions.firstIndex(of: flow.from),
                let to = regions.firstIndex(of: flow.to)
            else { return nil }
            return [
                "from": .integer(from), "to": .integer(to),
                "calls": .integer(Int(flow.callsPerSecond.rounded())),
                "failures": .integer(Int(flow.failuresPerSecond.rounded())),
            ]
        }
        let target = regions.firstIndex { $0 == router.target }
        return [
            "copies": .array(copies),
            "router": [
                "url": .string(router.url), "service": .string(router.service),
                "policy": .string(router.policy), "regions": .array(states),
                "target": target.map { .integer($0) } ?? .null, "flows": .array(flows),
            ],
        ]
    }
}
