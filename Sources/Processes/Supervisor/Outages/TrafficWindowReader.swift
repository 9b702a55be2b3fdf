import ClusterFiles
import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import ExperimentMetrics
import Gateway
import History
import JSON
import Primitives
import Topology

/// Fills a ``TrafficWindow`` from the gateway's memory and the nodes' traces.
///
/// It exists only while an outage or a list of conflicts is measured. Requests are decoded on
/// another thread, so that no generated request waits for that.
@MainLoop final class TrafficWindowReader {
    /// The pages are kept to decode them again, and this bounds their memory.
    private static let pageBytesMax = 128 << 20
    /// Twice the gateway's window, so that an update ends even if it cannot keep up.
    private static let pagesPerUpdateMax = 128

    private(set) var window: TrafficWindow
    /// The reason why the window has stopped following the traffic, if it has.
    private(set) var interruption: String?
    private let processes: ClusterProcessManager
    private let replicas: TableReplicaLog
    private let trace: ReplicaTraceReader
    private var cursor: UInt64?
    private var gatewayStart: UInt64?
    /// The pages that had requests for items.
    private var pages: [String] = []
    private var pageBytes = 0
    /// The key schemas with which they were decoded.
    private var keys: [String: JSONValue] = [:]
    /// A gateway that started after this time has replaced another.
    private let readyAt: UInt64

    init(
        since start: UInt64,
        readyAt: UInt64,
        _ replicas: TableReplicaLog,
        in processes: ClusterProcessManager
    ) {
        self.readyAt = readyAt
        self.window = TrafficWindow(start: start)
        self.processes = processes
        self.replicas = replicas
        self.trace = ReplicaTraceReader(processes)
    }

    /// Reads the traces, and returns the cluster to which the window refers.
    ///
    /// A node records a version before its response, so every request read so far has its version.
    func readVersions() -> ClusterSetting {
        self.trace.read(into: &self.window)
        var setting = self.replicas.setting
        setting.traceGap = self.trace.gap
        return setting
    }

    /// Adds the requests since the last call, if the gateway responds; calls must not overlap.
    func readRequests() async {
        guard self.interruption == nil else { return }
        let (fresh, last) = await self.fetchPages()
        let isIdle = fresh.isEmpty && self.pages.isEmpty && last?.waiting?.isEmpty != false
        let keys = isIdle ? self.keys : await self.replicas.describeKeys()
        // A table that no region could describe before may have become known.
        let isRepeated = exchange(&self.keys, with: keys) != keys
        if isRepeated { self.window.removeRequests() }
        let (older, waiting) = (isRepeated ? self.pages : [], last?.waiting ?? "")
        let regions = self.processes.cluster.topology.regions.map(\.name)
        var (decoded, pending) = (RequestWindowDecoder.Decoded(), RequestWindowDecoder.Decoded())
        if !older.isEmpty || !fresh.isEmpty || !waiting.isEmpty {
            let known = self.window.names
            (decoded, pending, self.window.names) = await BackgroundThreadRunner.run(
                on: self.processes.cluster.loop
            ) {
                var names = known
                let decoder = RequestWindowDecoder(tables: keys, regions: regions)
                let decoded = decoder.decode(older + fresh, names: &names)
                return (decoded, decoder.decode([waiting], names: &names), names)
            }
        }
        if !decoded.requests.isEmpty {
            self.pages += fresh
            self.pageBytes += fresh.reduce(0) { $0 + $1.utf8.count }
        }
        for (table, time) in decoded.creations { self.window.addCreation(ofTable: table, at: time) }
        // Without the last page, the requests that were waiting may have ended since.
        let end = last?.nowNs ?? decoded.requests.last?.end ?? self.window.end
        self.window.add(finished: decoded.requests, waiting: pending.requests, until: end)
        if self.window.isFull {
            self.interruption = self.interruption ?? Self.fullReason
        } else if self.pageBytes > Self.pageBytesMax {
            self.interruption =
                self.interruption ?? "only the first 100 MB of requests are measured"
        }
    }

    static let fullReason =
        "only the first \(DisplayFormat.groupThousands(TrafficWindow.operationsMax)) operations "
        + "are measured"

    /// Returns the finished requests of the new pages, and the last page if it was reached.
    private func fetchPages() async -> ([String], last: GatewayAPI.RequestWindowPage?) {
        let cluster = self.processes.cluster
        var pages: [String] = []
        for _ in 0..<Self.pagesPerUpdateMax {
            let query = GatewayAPI.RequestWindowQuery {
                ($0.cursor, $0.sinceNs) = (self.cursor, self.window.start)
            }
            let route = GatewayAPI.requestWindow
            guard let page = await cluster.http.call(route, query, port: cluster.ports.gateway)
            else { break }
            if let known = self.gatewayStart {
                let isSameGateway = known == page.startedAtNs
                guard isSameGateway, page.skippedUntilNs == nil else {
                    self.interruption =
                        isSameGateway
                        ? "requests arrived faster than they could be read"
                        : "the gateway restarted"
                    break
                }
            } else if let time = page.skippedUntilNs ?? self.restart(at: page.startedAtNs) {
                self.window.markIncomplete(until: time)
            }
            (self.gatewayStart, self.cursor) = (page.startedAtNs, page.next)
            if !page.finished.isEmpty { pages.append(page.finished) }
            if page.waiting != nil { return (pages, page) }
        }
        return (pages, nil)
    }

    /// Returns the start of the gateway if an earlier one served this cluster's clients.
    private func restart(at time: UInt64) -> UInt64? {
        time > self.readyAt ? time : nil
    }
}
