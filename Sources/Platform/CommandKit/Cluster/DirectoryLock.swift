import Glibc

/// Lets one `atoll up` at a time into a cluster's directory: from before it looks at what is there
/// until its process has ended, however that ends.
///
/// The directory itself is locked, so that no file tells of a lock that nobody holds any more.
public struct DirectoryLock: Sendable {
    /// For a process that goes on with it: ``ChildProcess/Command/shared``.
    public let file: Int32
    /// What was made for the lock alone, the inner one first.
    private let made: [String]

    /// Where a detached supervisor finds the lock of the command that started it.
    private static let shared: Int32 = 3
    /// Who only looks whether a directory is locked is gone after an instant.
    private static let patience: UInt64 = 1_000_000_000

    /// - Parameters:
    ///   - directory: the cluster's.
    ///   - beside: names a command that starts another cluster, for who finds one there.
    /// - Returns: the lock, until it is released.
    /// - Throws: who is in there.
    public static func take(
        _ directory: ClusterDirectory,
        beside: () -> String
    ) throws(ClusterError) -> DirectoryLock {
        if self.isOpen(self.shared, directory), flock(self.shared, LOCK_EX | LOCK_NB) == 0 {
            // The nodes must not hold it, too.
            _ = fcntl(self.shared, F_SETFD, FD_CLOEXEC)
            return DirectoryLock(file: self.shared, made: [])
        }
        let parent = directory.path.split(separator: "/").dropLast().joined(separator: "/")
        let made = [directory.path, "/" + parent].filter { !Files.exists($0) }
        let attempt = try MainLoop.poll(for: self.patience, every: 50) {
            self.attempt(directory, made)
        }
        switch attempt {
        case .done(let lock): return lock
        case .failed(let error): throw error
        case .runs(let state): throw state.runsAlready(beside: beside())
        case nil:
            let name = directory.path.split(separator: "/").last.map(String.init) ?? ""
            let choice = ClusterDirectory.choice(of: name)
            throw ClusterError(
                "another \"atoll up\" is already starting the cluster in \(directory.path)",
                hint: "Check it: atoll status\(choice); stop it: atoll down\(choice); or "
                    + "start a second cluster: \(beside())"
            )
        }
    }

    private enum Attempt {
        case done(DirectoryLock)
        case failed(ClusterError)
        case runs(ClusterState)
    }

    /// Nil while somebody holds the lock who has not said who it is.
    private static func attempt(_ directory: ClusterDirectory, _ made: [String]) -> Attempt? {
        do throws(ClusterError) {
            let file = try self.open(directory)
            if flock(file, LOCK_EX | LOCK_NB) == 0, self.isOpen(file, directory) {
                return .done(DirectoryLock(file: file, made: made))
            }
            close(file)
        } catch {
            return .failed(error)
        }
        guard let state = ClusterState.read(from: directory), state.isRunning else { return nil }
        return .runs(state)
    }

    private static func open(_ directory: ClusterDirectory) throws(ClusterError) -> Int32 {
        do throws(FileError) {
            try Files.createDirectory(directory.path)
            let file = Glibc.open(directory.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
            guard file >= 0 else {
                throw FileError(operation: "open", path: directory.path, code: errno)
            }
            return file
        } catch {
            throw ClusterError(error)
        }
    }

    /// Whether a descriptor is of the directory that has this path now.
    private static func isOpen(_ file: Int32, _ directory: ClusterDirectory) -> Bool {
        var opened = stat()
        var named = stat()
        return fstat(file, &opened) == 0 && stat(directory.path, &named) == 0
            && opened.st_dev == named.st_dev && opened.st_ino == named.st_ino
    }

    /// Whether the directory was deleted, moved or replaced since it was locked.
    public func hasLost(_ directory: ClusterDirectory) -> Bool {
        Files.isGone(directory.path)
            || Files.exists(directory.path) && !Self.isOpen(self.file, directory)
    }

    /// Whether somebody starts or runs a cluster there.
    public static func isHeld(_ directory: ClusterDirectory) -> Bool {
        let file = Glibc.open(directory.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        return flock(file, LOCK_SH | LOCK_NB) != 0
    }

    /// Keeps it for the program that this process is about to become.
    public func passOn() {
        dup2(self.file, Self.shared)
        _ = fcntl(Self.shared, F_SETFD, 0)
    }

    /// Gives it back; a start that was refused leaves no directory behind.
    public func release() {
        // Fails where anything is in them.
        for path in self.made { rmdir(path) }
        close(self.file)
    }
}

extension ClusterDirectory {
    /// Whether an `atoll up` is at work there and has not said yet who it is.
    public var isStarting: Bool {
        DirectoryLock.isHeld(self) && ClusterState.read(from: self)?.isRunning != true
    }

    /// Waits for starts that began before, so that they can be stopped, too.
    ///
    /// - Parameter name: a cluster; nil for all of this place.
    /// - Throws: when the process has no room for a loop.
    public static func awaitStarts(of name: String?) throws(ClusterError) {
        let clusters = (name.map { [$0] } ?? Files.names(in: self.root)).map(Self.init(cluster:))
        // Reading much data takes a while before anything runs.
        _ = try MainLoop.poll(for: 20_000_000_000, every: 20) {
            clusters.contains(where: \.isStarting) ? nil : true
        }
    }
}

extension ClusterState {
    /// `beside` is a command that starts another cluster.
    public func runsAlready(beside: String) -> ClusterError {
        let choice = ClusterDirectory.choice(of: self.name)
        return ClusterError(
            "cluster \(self.name) is already running (process \(self.pid))",
            hint: "Check it: atoll status\(choice); stop it: atoll down\(choice); or start "
                + "a second cluster: \(beside)"
        )
    }
}
