public import ControlAPI

extension Picture {
    /// Adds the active faults.
    ///
    /// A fault's title is the command that made it: `partition us-east-1 ⇄ eu-west-1`.
    public mutating func show(faults: [FaultStatus]) {
        for fault in faults where !fault.healing && fault.active != false {
            let words = fault.title.split(separator: " ").map(String.init)
            let joins = [self.left, self.right].allSatisfy { region in
                words.contains { $0 == region.id || $0.hasPrefix(region.id + "-") }
            }
            switch FaultSpec.Kind(rawValue: fault.kind) {
            case .partition where joins: self.line.trouble = "cut"
            case .slow where joins: self.line.trouble = "slow"
            case .regionDown:
                self.trouble(words.dropFirst(2).joined(separator: " "), in: words[1])
            case .clock:
                self.trouble("clock " + words.dropFirst(2).joined(separator: " "), in: words[1])
            default: break
            }
        }
    }

    private mutating func trouble(_ text: String, in region: String) {
        if self.left.id == region { self.left.trouble = text }
        if self.right.id == region { self.right.trouble = text }
    }

    /// Adds how many changes wait on each side.
    public mutating func show(lag: [SupervisorAPI.LagEntry]) {
        for way in lag {
            let waiting = Int(way.backlogChanges ?? 0)
            switch (way.source, way.destination) {
            case (self.left.id, self.right.id): self.line.waitingRightward = waiting
            case (self.right.id, self.left.id): self.line.waitingLeftward = waiting
            default: break
            }
        }
    }
}
