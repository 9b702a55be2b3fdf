import CommandKit
import ExperimentMetrics
import JSON
import RequestFaults

/// Pairs a call that reads and writes an item with other tests' updates of such items.
///
/// An update that needs no read is valid for any item. A write after a read is valid only for an
/// item that equals the one it has read.
struct RivalPool {
    private static let rivalsPerKindMax = 6
    private static let bodyBytesMax = 64 << 10

    private struct Write {
        var detail: String
        var borrowed: Rival.Borrowed
        /// The item from which the write was computed.
        var basis: JSONValue?
    }

    private struct Target {
        var planner: RacePlanner
        var call: RequestID
        var index: Int

        func candidate(against write: Write) -> Candidate? {
            let target = self.planner.run.exchanges[self.index]
            guard write.detail != target.rivalDetail,
                write.basis.map({ $0 == target.changes[0].before }) != false
            else { return nil }
            let rival = Rival(call: self.call, borrowed: write.borrowed)
            return self.planner.candidate(.race, at: self.index, rival, detail: write.detail)
        }
    }

    /// Both by the kind of item, with one entry for each call site.
    private var targets: [String: [Target]] = [:]
    private var rivals: [String: [Write]] = [:]
    private var knownSites: Set<String> = []
    /// The tests that a resumed exploration must run again to rebuild the pool.
    private(set) var tests: Set<String?> = []

    /// Returns the new races, which can belong to earlier tests.
    mutating func add(_ planner: RacePlanner) -> [Candidate] {
        var result: [Candidate] = []
        let exchanges = planner.run.exchanges
        for span in planner.spans where exchanges[span.lowerBound].hasKnownCall {
            for index in planner.writesAfterReads(in: span) {
                guard let kind = self.newKind(of: exchanges[index], as: "target", in: planner.test)
                else {
                    continue
                }
                let target = Target(
                    planner: planner,
                    call: exchanges[span.lowerBound].id,
                    index: index
                )
                self.targets[kind, default: []].append(target)
                result += (self.rivals[kind] ?? []).compactMap(target.candidate)
            }
            guard let index = span.first(where: { exchanges[$0].request.isWrite }) else { continue }
            let (write, reads) = (exchanges[index], exchanges[span.lowerBound..<index])
            guard
                write.id.operation == "UpdateItem"
                    || write.id.operation == "PutItem" && !reads.isEmpty,
                write.altersData, exchanges[span].count(where: \.request.isWrite) == 1,
                reads.allSatisfy({ $0.items.map { $0?.id } == [write.changes[0].item.id] }),
                case let body = write.body.serialized(), body.count <= Self.bodyBytesMax,
                let kind = self.newKind(of: write, as: "rival", in: planner.test),
                self.rivals[kind]?.count ?? 0 < Self.rivalsPerKindMax
            else { continue }
            let borrowed = Rival.Borrowed(
                test: planner.test,
                operation: write.id.operation,
                body: String(decoding: body, as: UTF8.self),
                site: write.site,
                followsRead: !reads.isEmpty
            )
            let rival = Write(
                detail: write.rivalDetail,
                borrowed: borrowed,
                basis: reads.isEmpty ? nil : write.changes[0].before
            )
            self.rivals[kind, default: []].append(rival)
            result += (self.targets[kind] ?? []).compactMap { $0.candidate(against: rival) }
        }
        return result
    }

    /// The kind of the existing item that a request writes; nil if its site is in the pool.
    private mutating func newKind(of write: Exchange, as role: String, in test: String?) -> String?
    {
        guard let change = write.changes.first, change.before != .null else { return nil }
        // A generated table name says nothing, so the source file stands in for it.
        let table =
            change.part.table.contains(where: \.isNumber)
            ? write.site?.origin.file ?? "" : change.part.table
        // A sort key that is a plain word, such as `profile`, names a kind of item.
        let sortKey = change.item.key.members?.dropFirst().first?.name
        let kind = table + " " + KeyPatternInference.pattern(change.item.key) { $0 == sortKey }
        guard self.knownSites.insert(role + kind + write.rivalDetail).inserted else { return nil }
        self.tests.insert(test)
        return kind
    }
}
