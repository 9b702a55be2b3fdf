import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import Tracing

/// Logs a warning when the gateway or a node drops spans, at most once a minute.
@MainLoop struct DroppedSpanMonitor {
    private static let pollMilliseconds: UInt64 = 2_000
    private static let quietMilliseconds: UInt64 = 60_000

    let cluster: ClusterContext
    let processes: ClusterProcessManager

    /// Polls until the cluster stops, unless tracing is off.
    func run() async {
        guard self.cluster.options.traces != nil else { return }
        var known: [Int: UInt64] = [:]
        while !self.cluster.isStopping {
            let gateway = await self.processes.gateway.pollGateway()
            let nodes = await self.processes.pollNodes(NodeAPI.status)
            let reports: [NodeAPI.TraceStatus?] = [gateway?.traces] + nodes.map { $0?.traces }
            var dropped: UInt64 = 0
            for case (let index, let report?) in reports.enumerated() {
                let before = known.updateValue(report.dropped, forKey: index) ?? 0
                // A restarted process counts from zero.
                dropped += report.dropped - (report.dropped < before ? 0 : before)
            }
            if dropped > 0 {
                let advice =
                    reports.compactMap { $0?.error }.first.map { "check the collector: " + $0 }
                    ?? "lower --trace-share, or use a faster collector"
                let spans = DisplayFormat.pluralize(Int(clamping: dropped), "span")
                self.cluster.logEvent("warning: traces are incomplete: \(spans) dropped; \(advice)")
            }
            let pause = dropped > 0 ? Self.quietMilliseconds : Self.pollMilliseconds
            await self.cluster.loop.sleep(milliseconds: pause)
        }
    }
}
