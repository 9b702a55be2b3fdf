import History
import Primitives
import Simulation

/// Where a few versions went: which replicas took them or refused them, and what brought them.
struct VersionTrail {
    /// The first decision of every node about each version.
    let records: [Application]
    let footage: Footage
    let history: History
    /// Of the nodes.
    let names: [String]
    let regionOfNode: [Int]

    /// Every decision, or the first of each region where there are too many.
    func applications(most: Int) -> [Application] {
        guard self.records.count > most else { return self.records }
        var regions: Set<[UInt64]> = []
        let first = self.records.filter { record in
            let stamp = record.stamp
            return regions.insert([stamp.time, UInt64(stamp.region), UInt64(record.region)])
                .inserted
        }
        return first.suffix(most)
    }

    func step(_ record: Application) -> VerdictPath.Step {
        let version = self.name(of: record)
        let key = self.history.names.display(record.key)
        let text: String
        switch record.decision {
        case .applied where record.isDelete: text = "deletes \(key): \(version)"
        case .applied: text = "holds \(version) at \(key)"
        case .older: text = "discards \(version) at \(key): it has a newer version"
        case .same: text = "has \(version) at \(key) already"
        }
        let node = self.node(of: record)
        return .init(
            at: record.time ?? 0,
            text: "\(self.history.names.display(record.node)) \(text)",
            node: node
        )
    }

    private func node(of record: Application) -> Int? {
        self.names.firstIndex(of: self.history.names.display(record.node))
    }

    private func name(of record: Application) -> String {
        if let write = record.write.name { return self.history.names.display(write) }
        let region = self.history.names.display(region: record.stamp.region)
        return record.isDelete ? "a deletion by \(region)" : "a version from \(region)"
    }

    // MARK: Messages

    /// Those that brought what replicas decided about, and those that were lost on the way.
    func messages(
        that shown: [Application],
        until end: UInt64,
        most: Int
    ) -> [VerdictPath.Step] {
        var brought: [VerdictPath.Step] = []
        var lost: [VerdictPath.Step] = []
        for record in shown {
            guard let node = self.node(of: record) else { continue }
            if let message = self.carrier(of: record, to: node) {
                brought.append(self.step(message, record))
            }
        }
        for message in self.footage.messages
        where message.arrivedAt == nil && message.sentAt.nanoseconds < end {
            guard lost.count < most / 2, let record = self.cargo(of: message) else { continue }
            lost.append(self.step(message, record))
        }
        return brought.prefix(most - lost.count) + lost
    }

    /// The message by which a replica got the entry that it applied, or its region the change.
    private func carrier(of record: Application, to node: Int) -> SentMessage? {
        let time = Instant(nanoseconds: record.time ?? 0)
        let origin = self.origin(of: record)
        let isFirst =
            record.region != record.stamp.region
            && self.records.first { $0.stamp == record.stamp && $0.region == record.region }
                == record
        return self.footage.messages.last { message in
            guard message.sentAt <= time, message.arrivedAt.map({ $0 <= time }) ?? false else {
                return false
            }
            if isFirst, let origin {
                return self.region(of: message.to) == record.region
                    && message.brings(stamp: record.stamp.time, from: origin.partition)
            }
            return Int(message.to) == node
                && message.brings(entry: record.sequence, of: record.partition)
        }
    }

    /// The decision of the region that wrote the version.
    private func origin(of record: Application) -> Application? {
        self.records.first { $0.stamp == record.stamp && $0.region == record.stamp.region }
    }

    /// Which of the versions a message carried.
    private func cargo(of message: SentMessage) -> Application? {
        self.records.first { record in
            guard record.region == self.region(of: message.from) else { return false }
            return message.brings(entry: record.sequence, of: record.partition)
                || record.region == record.stamp.region
                    && message.brings(stamp: record.stamp.time, from: record.partition)
        }
    }

    private func region(of node: UInt16) -> RegionRank {
        RegionRank(self.regionOfNode[Int(node)])
    }

    private func step(_ message: SentMessage, _ record: Application) -> VerdictPath.Step {
        let names = (self.names[Int(message.from)], self.names[Int(message.to)])
        let way = "\(names.0) sends \(self.name(of: record)) to \(names.1)"
        let fate: String
        if let arrived = message.arrivedAt {
            let span = arrived.since(message.sentAt)
            fate = ", in flight for \(Double(span / 10_000) / 100) ms"
        } else {
            fate = ": it never arrives"
        }
        return .init(
            at: message.sentAt.nanoseconds,
            text: way + fate,
            node: Int(message.from)
        )
    }
}
