public import ClusterFiles
public import CommandKit
import Dashboard
import EventLoop
import OperatingSystem
import Topology

/// Owns the cluster's directory, in which users can edit and delete files while the cluster runs.
@MainLoop public final class ClusterFileStore {
    public let directory: ClusterDirectory
    private let options: SupervisorOptions
    private let membership: LiveClusterTopology
    private let log: EventLog
    private let style: TextStyle
    private let loop: EventLoop
    private var keyFileMonitors: [KeyFileMonitor] = []

    init(
        _ options: SupervisorOptions,
        _ membership: LiveClusterTopology,
        _ log: EventLog,
        style: TextStyle,
        on loop: EventLoop
    ) {
        self.directory = ClusterDirectory(cluster: options.cluster)
        (self.options, self.membership, self.log) = (options, membership, log)
        (self.style, self.loop) = (style, loop)
    }

    private var topology: Topology { self.membership.topology }

    /// Whether the directory was deleted or replaced, so that nothing may be written to its path.
    var hasLostDirectory: Bool { self.options.lock.isStale(for: self.directory) }

    public var securitySetup: ClusterSecuritySetup {
        ClusterSecuritySetup(directory: self.directory, settings: self.topology.security)
    }

    public func prepareDirectory() throws(ClusterError) {
        self.warnOfChangedSecurity()
        do throws(FileError) {
            let admission = self.options.startupPlan
            if admission.startsFresh {
                // A cluster also starts empty when its tables or its nodes' data are gone.
                try self.directory.discardData(keepingBackups: !self.options.start.isFresh)
            }
            try self.saveMembership()
            for node in admission.discarded {
                try self.directory.removeAtomically(self.directory.nodeDirectory(node))
            }
        } catch {
            throw ClusterError(error)
        }
        self.membership.fileText = self.options.topologyText
        try self.securitySetup.prepareKeyFiles()
        self.keyFileMonitors = self.securitySetup.keyFileMonitors
    }

    /// Warns when a start changes the security settings of existing data.
    private func warnOfChangedSecurity() {
        guard !self.options.startupPlan.startsFresh,
            let former = try? Topology.load(
                nameOrPath: self.directory.topologyFile,
                defaultName: self.options.cluster
            ).security, !former.isOff, former != self.topology.security
        else { return }
        self.log.print(
            self.style.yellow("warning: ")
                + "security was: \(former.text); from now on: \(self.topology.security.text)"
        )
    }

    public func saveMembership() throws(FileError) {
        try Files.writeIfChanged(self.membership.recordText, to: self.directory.membershipFile)
    }

    /// Restores the files that a process reads when it starts or reloads.
    public func restoreConfigFiles(of node: NodeProcess? = nil) throws(ClusterError) {
        guard !self.hasLostDirectory else { throw self.directoryLostError }
        for index in self.keyFileMonitors.indices {
            guard let update = self.keyFileMonitors[index].restoreIfDeleted() else { continue }
            self.log.add(.init(at: self.loop.now, kind: .node, text: self.style.red(update)))
        }
        do throws(FileError) {
            try self.saveMembership()
            try Files.writeIfChanged(self.membership.fileText, to: self.directory.topologyFile)
            if let node { try Files.createDirectory(self.directory.nodeDirectory(node.name)) }
        } catch {
            throw ClusterError(error)
        }
    }

    /// Returns the store for the resources that users define through other AWS services.
    public func makeServiceStore() -> ServiceStateStore {
        ServiceStateStore(
            folder: self.directory.services,
            ownsDirectory: { !self.hasLostDirectory },
            warn: {
                let text = self.style.yellow("warning: ") + $0
                self.log.add(.init(at: self.loop.now, kind: .note, text: text))
            }
        )
    }

    var directoryLostError: ClusterError {
        ClusterError(
            "\(self.directory.path) was deleted, moved or replaced, so the cluster is stopping",
            hint:
                "Start it again: "
                + self.options.start.commandLine(without: StartCommand.dataResetOptions)
        )
    }
}
