import CommandKit
import ExperimentMetrics
import JSON
import RequestFaults

/// Pairs a call that reads and writes an item with other tests' updates of such items.
///
/// Only an update that needs no read can be borrowed, because it is valid for any item.
struct RivalPool {
    private static let rivalsPerKindMax = 6
    private static let bodyBytesMax = 64 << 10

    private struct Target {
        var planner: RacePlanner
        var call: RequestID
        var index: Int

        func candidate(against rival: (detail: String, write: Rival.Borrowed)) -> Candidate {
            self.planner.candidate(
                .race,
                at: self.index,
                Rival(call: self.call, borrowed: rival.write),
                detail: rival.detail
            )
        }
    }

    /// Both by the kind of item, with one entry for each call site.
    private var targets: [String: [Target]] = [:]
    private var rivals: [String: [(detail: String, write: Rival.Borrowed)]] = [:]
    private var knownSites: Set<String> = []
    /// The tests that a resumed exploration must run again to rebuild the pool.
    private(set) var tests: Set<String?> = []

    /// Returns the new races, which can belong to earlier tests.
    mutating func add(_ planner: RacePlanner) -> [Candidate] {
        var result: [Candidate] = []
        let exchanges = planner.run.exchanges
        for span in planner.spans where exchanges[span.lowerBound].hasKnownCall {
            for index in planner.writesAfterReads(in: span) {
                guard let kind = self.newKind(of: exchanges[index], in: planner.test) else {
                    continue
                }
                let target = Target(
                    planner: planner,
                    call: exchanges[span.lowerBound].id,
                    index: index
                )
                self.targets[kind, default: []].append(target)
                result += (self.rivals[kind] ?? []).map(target.candidate)
            }
            let write = exchanges[span.lowerBound]
            guard write.id.operation == "UpdateItem", write.altersData,
                exchanges[span].count(where: \.request.isWrite) == 1,
                case let body = write.body.serialized(), body.count <= Self.bodyBytesMax,
                let kind = self.newKind(of: write, in: planner.test),
                self.rivals[kind]?.count ?? 0 < Self.rivalsPerKindMax
            else { continue }
            let borrowed = Rival.Borrowed(
                test: planner.test,
                operation: write.id.operation,
                body: String(decoding: body, as: UTF8.self),
                site: write.site
            )
            self.rivals[kind, default: []].append((write.rivalDetail, borrowed))
            result += (self.targets[kind] ?? []).map {
                $0.candidate(against: (write.rivalDetail, borrowed))
            }
        }
        return result
    }

    /// The kind of the existing item that a request writes; nil if its site is in the pool.
    private mutating func newKind(of write: Exchange, in test: String?) -> String? {
        guard let change = write.changes.first, change.before != .null else { return nil }
        // A generated table name says nothing, so the source file stands in for it.
        let table =
            change.part.table.contains(where: \.isNumber)
            ? write.site?.origin.file ?? "" : change.part.table
        // A sort key that is a plain word, such as `profile`, names a kind of item.
        let sortKey = change.item.key.members?.dropFirst().first?.name
        let kind = table + " " + KeyShape.pattern(change.item.key) { $0 == sortKey }
        guard self.knownSites.insert(kind + write.rivalDetail).inserted else { return nil }
        self.tests.insert(test)
        return kind
    }
}
