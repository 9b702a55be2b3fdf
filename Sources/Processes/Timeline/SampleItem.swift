import CommandKit
import ControlAPI
import EventLoop
import HTTPClient
import JSON

/// One item to try things on, in a cluster that has no tables yet.
///
/// The page asks for it when it opens. Its table goes when somebody makes one of his own.
@MainLoop final class SampleItem {
    enum State: String {
        case absent, making, there
        /// Somebody has tables: nobody needs a sample.
        case unneeded
    }

    static let table = "atoll-sample"
    private static let firstValue = "hello"
    private static let key: JSONValue = ["id": ["S": "greeting"]]

    private let regions: [String]
    private let tables: TableClient
    private let http: HTTPClient
    private let loop: EventLoop
    /// A port of a node that can say what its region holds; nil when none answers.
    private let nodePort: (_ region: String) -> UInt16?
    private(set) var state = State.absent
    /// By region; nil when it cannot be asked.
    private var values: [JSONValue?]
    private var isLeaving = false

    init(
        _ regions: [String],
        _ tables: TableClient,
        on loop: EventLoop,
        nodePort: @escaping (String) -> UInt16?
    ) {
        self.regions = regions
        self.tables = tables
        self.loop = loop
        self.http = HTTPClient(loop)
        self.nodePort = nodePort
        self.values = regions.map { _ in nil }
    }

    var report: SupervisorAPI.Sample {
        let regions = self.values.map { value in
            SupervisorAPI.Sample.Region { ($0.value, $0.isKnown) = (value?.string, value != nil) }
        }
        return .init {
            ($0.table, $0.state, $0.regions) = (Self.table, self.state.rawValue, regions)
        }
    }

    // MARK: Making

    /// Whether the sample is to be made, and by whoever asks: it is then under way.
    func begin() -> Bool {
        guard self.state == .absent else { return false }
        self.state = .making
        return true
    }

    /// Makes the table in every region, with a first value, after ``begin()``.
    func make() async throws(ClusterError) {
        do throws(ClusterError) {
            let home = self.regions[0]
            if try await self.tables.find(Self.table, in: home) == nil {
                _ = try await self.tables.ask("CreateTable", Self.creation, in: home)
                try await self.tables.wait(for: Self.table, in: home, replicas: [])
                _ = try await self.write(Self.firstValue, in: home)
            }
            for region in self.regions.dropFirst()
            where try await self.tables.find(Self.table, in: region) == nil {
                let create: JSONValue = ["Create": ["RegionName": .string(region)]]
                _ = try await self.tables.ask(
                    "UpdateTable",
                    ["TableName": .string(Self.table), "ReplicaUpdates": [create]],
                    in: home
                )
                try await self.tables.wait(for: Self.table, in: home, replicas: [region])
            }
            if self.state == .making { self.state = .there }
        } catch {
            // Somebody made a table of his own meanwhile, and this one was taken away.
            guard self.state == .making else { return }
            self.state = .absent
            throw error
        }
    }

    private static let creation: JSONValue = [
        "TableName": .string(SampleItem.table), "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [["AttributeName": "id", "KeyType": "HASH"]],
        "AttributeDefinitions": [["AttributeName": "id", "AttributeType": "S"]],
    ]

    /// Writes the item in one region, as any client does; gives how long that took, in nanoseconds.
    func write(_ value: String, in region: String) async throws(ClusterError) -> UInt64 {
        var item = Self.key
        item["value"] = ["S": .string(value)]
        let begun = self.loop.now
        _ = try await self.tables.ask(
            "PutItem",
            ["TableName": .string(Self.table), "Item": item],
            in: region
        )
        return self.loop.now - begun
    }

    // MARK: Looking

    /// Takes its table away once there are others, whoever watches.
    ///
    /// `tables` are those that there are, by region.
    func makeWay(for tables: [[String]]) {
        let holders = tables.count { $0.contains(Self.table) }
        if tables.contains(where: { $0.contains { $0 != Self.table } }) {
            if holders > 0 { self.leave() }
            self.state = .unneeded
        } else if self.state != .making {
            // Where a region was cut off while it was made, whoever comes next completes it.
            self.state = holders == self.regions.count ? .there : .absent
        }
    }

    /// Looks at what each region holds; whether that is news.
    func look(_ tables: [[String]]) async -> Bool {
        let before = (self.state, self.values)
        self.makeWay(for: tables)
        if self.state == .there || self.state == .making {
            for (index, region) in self.regions.enumerated() {
                self.values[index] = await self.value(in: region)
            }
        }
        return (self.state, self.values) != before
    }

    /// What a region's nodes hold; null when nothing is there, nil when nobody can say.
    private func value(in region: String) async -> JSONValue? {
        guard let port = self.nodePort(region) else { return nil }
        let question: JSONValue = ["TableName": .string(Self.table), "Key": Self.key]
        let result = await self.http.dynamoDB(
            "GetItem",
            question,
            port: port,
            timeoutMilliseconds: 500
        )
        guard case .success(let answer) = result else { return nil }
        // Before its replica is there, a region knows no such table.
        guard answer.status == 200 else { return self.state == .making ? .null : nil }
        return answer.json?["Item"]?["value"]?["S"] ?? .null
    }

    private func leave() {
        guard !self.isLeaving else { return }
        self.isLeaving = true
        MainLoop.start {
            for region in self.regions {
                // Where a region cannot be reached, the next look finds the table again.
                _ = try? await self.tables.ask(
                    "DeleteTable",
                    ["TableName": .string(Self.table)],
                    in: region
                )
            }
            await self.loop.sleep(milliseconds: 5_000)
            self.isLeaving = false
        }
    }
}
