import CommandKit
import Dashboard
import EventLoop
import Glibc
import Topology

/// Keeping the cluster's directory, in which anybody may edit and delete while the cluster runs.
extension Supervisor {
    private static let directoryWatch: UInt64 = 1_000_000_000

    /// What has its path now, if anything has, is somebody else's.
    var hasLostDirectory: Bool { self.options.lock.hasLost(self.directory) }

    var locks: Locks { Locks(directory: self.directory, settings: self.topology.security) }

    func prepareDirectory() throws(ClusterError) {
        self.warnOfChangedSecurity()
        do throws(FileError) {
            let admission = self.options.admission
            if admission.beginsAnew {
                // A cluster also starts empty when its tables or its nodes' data are gone.
                try self.directory.discardData(keepingBackups: !self.options.start.isFresh)
            }
            try self.saveCharter()
            for node in admission.discarded {
                try self.directory.discard(self.directory.nodeDirectory(node))
            }
            self.topologyText = try Files.read(self.topology.path)
        } catch {
            throw ClusterError(error)
        }
        try self.locks.prepare()
        self.keyKeepers = self.locks.keepers
    }

    /// A start that names another file must not open closed data in silence.
    private func warnOfChangedSecurity() {
        guard !self.options.admission.beginsAnew,
            let former = try? Topology.load(
                nameOrPath: self.directory.topologyFile,
                defaultName: self.options.cluster
            ).security, !former.isOff, former != self.topology.security
        else { return }
        self.say(
            self.style.yellow("warning: ")
                + "security was: \(former.text); from now on: \(self.topology.security.text)"
        )
    }

    func saveCharter() throws(FileError) {
        let (bytes, path) = (Array(self.charter.text.utf8), self.directory.charterFile)
        guard self.topology.durability == .disk else { return try self.keep(bytes, at: path) }
        try Files.keep(bytes, in: path)
    }

    /// Sees to it that a process which is about to start finds its files as they should be.
    func prepareFiles(of node: NodeProcess? = nil) throws(ClusterError) {
        guard !self.hasLostDirectory else { throw self.lossOfDirectory }
        for place in self.keyKeepers.indices {
            if let news = self.keyKeepers[place].keep() { self.note(self.style.red(news), .node) }
        }
        do throws(FileError) {
            try self.saveCharter()
            try self.keep(self.topologyText, at: self.directory.topologyFile)
            if let node { try Files.createDirectory(self.directory.nodeDirectory(node.name)) }
        } catch {
            throw ClusterError(error)
        }
    }

    /// Writes `cluster.json`, by which commands find the cluster.
    func writeState() throws(ClusterError) {
        guard !self.hasLostDirectory else { throw self.lossOfDirectory }
        do throws(FileError) {
            try self.keep(self.state.text, at: self.directory.stateFile)
        } catch {
            throw ClusterError(error)
        }
    }

    /// Writes `cluster.json`; a failure is told once, and not fatal: the cluster runs without it.
    func saveState() {
        // A start that was refused leaves no directory behind, nor a word in another's.
        guard self.server != nil, !self.hasLostDirectory else { return }
        do throws(ClusterError) {
            try self.writeState()
            self.isStateSaved = true
        } catch {
            if self.isStateSaved, self.failure == nil {
                self.say(self.style.yellow("warning: ") + error.message)
            }
            self.isStateSaved = false
        }
    }

    /// What is as it should be needs no room on the disk.
    func keep(_ bytes: [UInt8], at path: String) throws(FileError) {
        guard Files.size(path) != bytes.count || (try? Files.read(path)) != bytes else { return }
        try Files.write(bytes, to: path)
    }

    func watchDirectory() {
        let watch = Self.directoryWatch
        self.loop.timer(afterNanoseconds: watch, everyNanoseconds: watch) { [unowned self] in
            if !self.isStopping { self.keepDirectory() }
        }
    }

    /// Nodes would go on with files that they have open, and acknowledge what nobody finds again.
    private func keepDirectory() {
        guard !self.hasLostDirectory else { return self.fail(self.lossOfDirectory) }
        for node in self.nodes
        where node.condition == .ready && node.agent == nil
            && Files.isGone(self.directory.dataDirectory(node.name))
        {
            self.note(self.style.red("the data of \(node.name) was deleted while it ran"), .node)
            node.signal(SIGKILL)
        }
        // Whoever needs them next hears of a failure.
        try? self.prepareFiles()
        self.saveState()
        self.briefing.catchUp()
        self.dax.catchUp()
    }

    private var lossOfDirectory: ClusterError {
        ClusterError(
            "\(self.directory.path) was deleted, moved or replaced, so the cluster is stopping",
            hint: "Start it again: \(self.options.start.line(without: StartCommand.aboutData))"
        )
    }
}
