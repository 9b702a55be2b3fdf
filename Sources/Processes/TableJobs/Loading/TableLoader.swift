import DataModel
import DynamoAPI
import JSON
import Primitives

/// Fills a table that was made to be loaded, and has it serve.
///
/// Whatever is sent may be sent again, so a node that dies costs a moment.
final class TableLoader {
    private let target: TargetTable
    private let context: JobContext
    private var waiting: [(key: ItemKey, item: Item)] = []
    private var waitingBytes = 0
    /// Of the partitions that have taken items so far.
    private var placing: UInt64?
    /// An earlier run of this job has filled the table, and died before it could say so.
    private var isFilled = false

    /// So much is sorted at a time: the more, the more of a request lies in one partition.
    private static let bytesMax = 8 << 20
    /// For so long indexes may take to have all, when the last item is in.
    private static let patience: Nanoseconds = .seconds(600)
    /// A short item costs a leader about as much as so many more bytes of a long one.
    private static let itemOverhead = 64
    private static let attemptsMax = 3
    private static let lost = JobFailure(
        "Unavailable",
        "a disk failure destroyed the table's partitions during the load",
        isPassing: true
    )

    private init(_ target: TargetTable, _ context: JobContext) {
        self.target = target
        self.context = context
    }

    /// Returns once the table serves with all that `fill` has added; of equal keys the last stays.
    ///
    /// `fill` is called again if the table loses its partitions meanwhile. For a table that serves
    /// already, because this job had ended before, it is called to count, and nothing is sent.
    static func load(
        _ target: JSONValue,
        _ context: JobContext,
        _ fill: (TableLoader) throws(JobFailure) -> Void
    ) throws(JobFailure) {
        let target = try TargetTable(target)
        for attempt in 1...Self.attemptsMax {
            do throws(JobFailure) {
                let loader = TableLoader(target, context)
                try fill(loader)
                return try loader.finish()
            } catch {
                guard error == Self.lost, attempt < Self.attemptsMax else { throw error }
            }
        }
    }

    func add(_ key: ItemKey, _ item: Item) throws(JobFailure) {
        self.waiting.append((key, item))
        self.waitingBytes += item.bytes.count + key.bytes.count
        if self.waitingBytes >= Self.bytesMax { try self.send() }
    }

    private func send() throws(JobFailure) {
        // Stable, and quick with what comes in order.
        self.waiting.sort { $0.key < $1.key }
        var items: [Item] = []
        for (place, entry) in self.waiting.enumerated()
        where place + 1 == self.waiting.count || self.waiting[place + 1].key != entry.key {
            items.append(entry.item)
        }
        self.waiting.removeAll(keepingCapacity: true)
        self.waitingBytes = 0
        var rest = items[...]
        while !rest.isEmpty, !self.isFilled {
            var bytes = 0
            let batch = rest.prefix { item in
                defer { bytes += item.bytes.count + Self.itemOverhead }
                return bytes < LoadItemsRequest.bytesWanted
            }
            rest = rest.dropFirst(try self.send(Array(batch)))
        }
    }

    /// - Returns: how many of the first were taken.
    private func send(_ items: [Item]) throws(JobFailure) -> Int {
        let body = LoadItemsRequest(self.target.known, items).body
        let answer: JSONValue
        do throws(JobFailure) {
            answer = try self.context.ask("LoadItems", bytes: body, in: self.target.region)
        } catch {
            guard error.code == "ResourceNotFoundException" else { throw error }
            // It is still there, so it takes no more.
            _ = try self.target.describe(self.context)
            self.isFilled = true
            return 0
        }
        guard self.placing == nil || self.placing == answer["Placing"]?.uint64 else {
            throw Self.lost
        }
        self.placing = answer["Placing"]?.uint64
        return try answer.required("Taken", \.int)
    }

    private func finish() throws(JobFailure) {
        try self.send()
        var end = self.target.members
        // No partitions have the placing zero: if the table is loaded anew, this job must begin so.
        end["Placing"] = self.isFilled ? 0 : self.placing.map { .integer($0) }
        let served: Void? = try self.context.retry(for: Self.patience) {
            () throws(JobFailure) -> Void? in
            do throws(JobFailure) {
                _ = try self.context.ask("EndLoad", end, in: self.target.region)
            } catch {
                throw error.code == "ResourceInUseException" ? Self.lost : error
            }
            return try self.target.describe(self.context)["TableStatus"] == "CREATING" ? nil : ()
        }
        guard served != nil else {
            let text = "the table was loaded but did not become active; see: atoll status"
            throw JobFailure("Unavailable", text, isPassing: true)
        }
    }
}
