import OperatingSystem

/// An exclusive lock that `atoll up` holds on a cluster's directory from first read to exit.
///
/// The directory itself is locked, so a crash leaves no stale lock file.
public struct DirectoryLock: Sendable {
    /// The locked descriptor, for a child's ``ChildProcess/Command/shared``.
    public let file: Int32
    /// The directories that were created only for the lock, innermost first.
    private let createdDirectories: [String]
    /// A random number that the kernel reports while this lock is held; see `ByteLock`.
    ///
    /// It distinguishes the holder's `cluster.json` from one that a killed supervisor left.
    public let id: Int?
    /// Whether this process already supervised the cluster before its last `exec`.
    public let continuesRun: Bool

    /// The possible values of ``id``.
    public static let ids = 1..<(1 << 48)
    /// Where a detached supervisor finds the lock of the command that started it.
    private static let inheritedDescriptor: Int32 = 3
    /// The time to wait for a process that holds the lock briefly, only to test it.
    private static let timeout: UInt64 = 1_000_000_000

    private init(file: Int32, of directory: ClusterDirectory, created: [String]) {
        (self.file, self.createdDirectories) = (file, created)
        let inherited = Self.findID(at: directory.path)
        self.id = inherited ?? ByteLock.acquire(in: Self.ids, of: file)
        self.continuesRun = ClusterState.read(from: directory)?.localPID == getpid()
    }

    /// Returns the ``id`` of the lock that is held on a directory.
    static func findID(at path: String) -> Int? { ByteLock.find(in: self.ids, at: path) }

    /// Locks a cluster's directory, or throws an error that identifies the holder.
    ///
    /// The closure returns the command that starts a second cluster, for the error's hint.
    public static func acquire(
        _ directory: ClusterDirectory,
        secondClusterCommand: () -> String
    ) throws(ClusterError) -> DirectoryLock {
        if self.descriptor(self.inheritedDescriptor, matches: directory.path),
            flock(self.inheritedDescriptor, LOCK_EX | LOCK_NB) == 0
        {
            // The nodes must not hold it, too.
            _ = fcntl(self.inheritedDescriptor, F_SETFD, FD_CLOEXEC)
            return DirectoryLock(file: self.inheritedDescriptor, of: directory, created: [])
        }
        let parent = directory.path.split(separator: "/").dropLast().joined(separator: "/")
        let made = [directory.path, "/" + parent].filter { !Files.exists($0) }
        let attempt = try MainLoop.poll(for: self.timeout, every: 50) {
            self.tryAcquire(directory, created: made)
        }
        switch attempt {
        case .done(let lock): return lock
        case .failed(let error): throw error
        case .alreadyRunning(let state):
            throw state.alreadyRunningError(beside: secondClusterCommand())
        case nil:
            let name = directory.path.split(separator: "/").last.map(String.init) ?? ""
            let choice = ClusterDirectory.clusterCommandLineFlag(for: name)
            throw ClusterError(
                "another \"atoll up\" is already starting the cluster in \(directory.path)",
                hint: "Check it: atoll status\(choice); stop it: atoll down\(choice); or "
                    + "start a second cluster: \(secondClusterCommand())"
            )
        }
    }

    private enum AcquireResult {
        case done(DirectoryLock)
        case failed(ClusterError)
        case alreadyRunning(ClusterState)
    }

    /// Tries once to lock; nil if the holder has not written its state file yet.
    private static func tryAcquire(_ directory: ClusterDirectory, created made: [String])
        -> AcquireResult?
    {
        do throws(ClusterError) {
            let file = try self.openDirectory(directory)
            if flock(file, LOCK_EX | LOCK_NB) == 0, self.descriptor(file, matches: directory.path) {
                return .done(DirectoryLock(file: file, of: directory, created: made))
            }
            close(file)
        } catch {
            return .failed(error)
        }
        guard let state = ClusterState.read(from: directory), state.isRunning else { return nil }
        return .alreadyRunning(state)
    }

    private static func openDirectory(_ directory: ClusterDirectory) throws(ClusterError) -> Int32 {
        do throws(FileError) {
            try Files.createPrivateDirectory(directory.path)
            let file = OperatingSystem.open(directory.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
            guard file >= 0 else {
                throw FileError(operation: "open", path: directory.path, code: errno)
            }
            return file
        } catch {
            throw ClusterError(error)
        }
    }

    /// Whether a descriptor is of the directory that has this path now.
    public static func descriptor(_ file: Int32, matches path: String) -> Bool {
        var opened = stat()
        var named = stat()
        return fstat(file, &opened) == 0 && stat(path, &named) == 0
            && opened.st_dev == named.st_dev && opened.st_ino == named.st_ino
    }

    /// Whether the directory was deleted, moved or replaced since it was locked.
    public func isStale(for directory: ClusterDirectory) -> Bool {
        Files.isMissing(directory.path)
            || Files.exists(directory.path) && !Self.descriptor(self.file, matches: directory.path)
    }

    /// Whether a process is starting or running a cluster in the directory.
    public static func isHeld(_ directory: ClusterDirectory) -> Bool {
        let file = OperatingSystem.open(directory.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        return flock(file, LOCK_SH | LOCK_NB) != 0
    }

    /// Lets the lock survive this process's next `exec`.
    public func keepAcrossExec() {
        dup2(self.file, Self.inheritedDescriptor)
        _ = fcntl(Self.inheritedDescriptor, F_SETFD, 0)
    }

    /// Releases the lock, and removes the empty directories of a rejected start.
    public func release() {
        // This fails harmlessly if a directory is not empty.
        for path in self.createdDirectories { rmdir(path) }
        close(self.file)
    }
}

extension ClusterDirectory {
    /// Whether an `atoll up` holds the lock but has not written its state file yet.
    public var isStarting: Bool {
        DirectoryLock.isHeld(self) && ClusterState.read(from: self)?.isRunning != true
    }

    /// Waits for starts in progress, so that those clusters can be stopped too.
    ///
    /// A nil `name` selects all clusters. Throws if no event loop can be created.
    public static func waitForStartingClusters(named name: String?) throws(ClusterError) {
        let clusters = (name.map { [$0] } ?? Files.entryNames(in: self.root)).map(
            Self.init(cluster:)
        )
        // Reading much data takes a while before anything runs.
        _ = try MainLoop.poll(for: 20_000_000_000, every: 20) {
            clusters.contains(where: \.isStarting) ? nil : true
        }
    }
}

extension ClusterState {
    /// Returns the error for a duplicate start; `beside` is the command for a second cluster.
    public func alreadyRunningError(beside: String) -> ClusterError {
        let choice = ClusterDirectory.clusterCommandLineFlag(for: self.name)
        return ClusterError(
            "cluster \(self.name) is already running (\(self.processDescription))",
            hint: self.otherNetworkError != nil
                ? "Stop the other container that uses \(self.directory), or use another volume."
                : "Check it: atoll status\(choice); stop it: atoll down\(choice); or start "
                    + "a second cluster: \(beside)"
        )
    }
}
