public import CommandKit
public import EventLoop
import OperatingSystem

/// Stores the binaries that a cluster's nodes run or last ran, at `programs/<build>/atoll`.
///
/// They are copies, because the next build overwrites the original. The CLI copies them and sends
/// only build ids to the supervisor, so access to its port does not allow running arbitrary files.
public struct BinaryStore {
    private let path: String
    private static let bytesMax = 2 << 30

    public init(_ directory: ClusterDirectory) { self.path = directory.programs }

    public func binaryPath(forBuild build: String) -> String { "\(self.path)/\(build)/atoll" }

    public func contains(build: String) -> Bool {
        AtollBinary.isValidBuildID(build) && Files.exists(self.binaryPath(forBuild: build))
    }

    /// Adds an Atoll binary, validating the copy so that it cannot change afterwards.
    @MainLoop public func addBinary(_ file: String, on loop: EventLoop) async throws(ClusterError)
        -> AtollBinary
    {
        let example = "Pass the path of an Atoll binary, such as new/atoll."
        guard (1...Self.bytesMax).contains(Files.size(file)) else {
            let what =
                Files.exists(file) ? "\(file) is not an executable" : "there is no file \(file)"
            throw ClusterError(what, hint: example)
        }
        let copy = try self.makeTemporaryCopy(of: file)
        defer { unlink(copy) }
        let program: AtollBinary
        do throws(ClusterError) {
            program = try await AtollBinary.queryVersion(copy, on: loop)
        } catch {
            throw ClusterError("\(file) cannot be used: \(error.message)", hint: example)
        }
        // Nodes may be running the existing copy.
        if Files.size(self.binaryPath(forBuild: program.build)) != Files.size(copy) {
            try self.install(copy, as: program)
        }
        return program
    }

    /// Adds this process's binary, whose original file may have been replaced.
    public func addRunningBinary() throws(ClusterError) {
        guard !self.contains(build: AtollBinary.own.build) else { return }
        try self.install(try self.makeTemporaryCopy(of: CurrentProcess.executableLink), as: .own)
    }

    public func removeAll(except builds: Set<String>) {
        for name in Files.entryNames(in: self.path)
        where AtollBinary.isValidBuildID(name) && !builds.contains(name) {
            // A leftover only wastes space.
            try? Files.remove("\(self.path)/\(name)")
        }
    }

    private func makeTemporaryCopy(of file: String) throws(ClusterError) -> String {
        let copy = "\(self.path)/atoll.\(getpid())"
        do throws(FileError) {
            try Files.createDirectory(self.path)
            try Files.write(try Files.read(file), to: copy)
        } catch {
            throw ClusterError(error)
        }
        chmod(copy, 0o755)
        return copy
    }

    private func install(_ copy: String, as program: AtollBinary) throws(ClusterError) {
        let file = self.binaryPath(forBuild: program.build)
        do throws(FileError) {
            try Files.createDirectory(Files.parentDirectory(of: file))
            try Files.move(copy, to: file)
        } catch {
            throw ClusterError(error)
        }
    }
}
