import DataModel
import DynamoAPI
import JSON
import Primitives

/// Loads items into a table that was created for a restore or import, and then activates it.
///
/// Every request is idempotent, so a node failure causes only a short delay.
final class TableLoader {
    private let target: TargetTable
    private let context: JobContext
    private var waiting: [(key: ItemKey, item: Item)] = []
    private var waitingBytes = 0
    /// Identifies the partitions that have accepted the items so far.
    private var placementID: UInt64?
    /// Whether an earlier run of this job filled the table but died before reporting it.
    private var isFilled = false

    /// The bytes sorted at a time; a larger buffer puts more of each request in one partition.
    private static let bytesMax = 8 << 20
    /// How long indexes may take to catch up after the last item is loaded.
    private static let activationTimeout: Nanoseconds = .seconds(600)
    /// A leader's fixed cost per item, expressed in bytes.
    private static let itemOverhead = 64
    private static let attemptsMax = 3
    private static let partitionsLost = JobFailure(
        "Unavailable",
        "a disk failure destroyed the table's partitions during the load",
        isTransient: true
    )

    private init(_ target: TargetTable, _ context: JobContext) {
        self.target = target
        self.context = context
    }

    /// Returns once the table is active with all items that `fill` adds; the last of equal keys
    /// wins.
    ///
    /// `fill` runs again if the table loses its partitions meanwhile. If an earlier run already
    /// activated the table, `fill` runs only for its counts and nothing is loaded.
    static func loadTable(
        _ target: JSONValue,
        context: JobContext,
        fill: (TableLoader) throws(JobFailure) -> Void
    ) throws(JobFailure) {
        let target = try TargetTable(target)
        for attempt in 1...Self.attemptsMax {
            do throws(JobFailure) {
                let loader = TableLoader(target, context)
                try fill(loader)
                return try loader.flushAndActivate()
            } catch {
                guard error == Self.partitionsLost, attempt < Self.attemptsMax else { throw error }
            }
        }
    }

    func addItem(key: ItemKey, item: Item) throws(JobFailure) {
        self.waiting.append((key, item))
        self.waitingBytes += item.bytes.count + key.bytes.count
        if self.waitingBytes >= Self.bytesMax { try self.flush() }
    }

    private func flush() throws(JobFailure) {
        // The sort is stable, and fast on ordered input.
        self.waiting.sort { $0.key < $1.key }
        var items: [Item] = []
        for (index, entry) in self.waiting.enumerated()
        where index + 1 == self.waiting.count || self.waiting[index + 1].key != entry.key {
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
            rest = rest.dropFirst(try self.sendBatch(Array(batch)))
        }
    }

    /// Sends items, and returns how many leading ones the node accepted.
    private func sendBatch(_ items: [Item]) throws(JobFailure) -> Int {
        let body = LoadItemsRequest(self.target.identity, items).body
        let response: JSONValue
        do throws(JobFailure) {
            response = try self.context.sendRequest(
                "LoadItems",
                bytes: body,
                in: self.target.region
            )
        } catch {
            guard error.code == "ResourceNotFoundException" else { throw error }
            // If the table still exists, the error means that its load has already ended.
            _ = try self.target.fetchDescription(self.context)
            self.isFilled = true
            return 0
        }
        guard self.placementID == nil || self.placementID == response["Placing"]?.uint64 else {
            throw Self.partitionsLost
        }
        self.placementID = response["Placing"]?.uint64
        return try response.requiredField("Taken", as: \.int)
    }

    private func flushAndActivate() throws(JobFailure) {
        try self.flush()
        var end = self.target.requestFields
        // Zero matches no placement, so this job starts over if the table is being loaded again.
        end["Placing"] = self.isFilled ? 0 : self.placementID.map { .integer($0) }
        let served: Void? = try self.context.retry(for: Self.activationTimeout) {
            () throws(JobFailure) -> Void? in
            do throws(JobFailure) {
                _ = try self.context.sendRequest("EndLoad", end, in: self.target.region)
            } catch {
                throw error.code == "ResourceInUseException" ? Self.partitionsLost : error
            }
            return try self.target.fetchDescription(self.context)["TableStatus"] == "CREATING"
                ? nil : ()
        }
        guard served != nil else {
            let text = "the table was loaded but did not become active; see: atoll status"
            throw JobFailure("Unavailable", text, isTransient: true)
        }
    }
}
