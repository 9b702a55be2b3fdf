import ClusterFiles
public import CommandKit
public import EventLoop
import Experiments
public import LabKit
import Topology

/// The temporary folder of `atoll demo`, and the cluster that runs in it.
@MainLoop public final class DemoCluster {
    private let directory: RunDirectory
    private let loop: EventLoop
    private var cluster: TestClusterHandle?
    /// Whether the cluster's processes exist, but cannot be stopped yet.
    private var isStarting = false
    private var isClosed = false

    public init(on loop: EventLoop) throws(ClusterError) {
        (self.directory, self.loop) = (try RunDirectory.createTemporary(), loop)
    }

    private func throwIfClosed() throws(ClusterError) {
        if self.isClosed { throw ClusterError("the demo was interrupted", hint: "") }
    }

    public func start(topology yaml: String) async throws(ClusterError) -> TestClusterHandle {
        try self.throwIfClosed()
        let text = Array(yaml.utf8)
        let topology: Topology
        do {
            topology = try Topology(yaml: text, path: self.directory.topology)
            try Files.write(text, to: self.directory.topology)
        } catch {
            throw ClusterError("cannot create a cluster: \(error)", hint: "")
        }
        self.isStarting = true
        defer { self.isStarting = false }
        let cluster = try await TestClusterHandle.start(
            topology,
            in: self.directory,
            isRecorded: false,
            // A demo's own faults delay its changes.
            options: ["--instant"],
            on: self.loop
        )
        self.cluster = cluster
        return cluster
    }

    /// Stops all processes, and deletes the folder.
    ///
    /// A second call changes nothing.
    public func close() async {
        self.isClosed = true
        while self.isStarting { await self.loop.sleep(milliseconds: 20) }
        await self.cluster?.stop()
        self.cluster = nil
        try? Files.remove(self.directory.path)
    }
}
