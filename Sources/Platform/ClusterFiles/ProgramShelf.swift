public import CommandKit
public import EventLoop
import Glibc

/// The binaries that a cluster's nodes run, or ran last: `programs/<build>/atoll`.
///
/// They are copies, because the next build overwrites the file that was named. A command puts them
/// here, and names only their builds to the supervisor: who can reach its port cannot have it run
/// a file.
public struct ProgramShelf {
    private let path: String
    private static let bytesMax = 2 << 30

    public init(_ directory: ClusterDirectory) { self.path = directory.programs }

    public func file(of build: String) -> String { "\(self.path)/\(build)/atoll" }

    public func has(_ build: String) -> Bool {
        Program.isBuild(build) && Files.exists(self.file(of: build))
    }

    /// Copies a file here if it is Atoll; it is the copy that is asked, so that it cannot change.
    @MainLoop public func add(_ file: String, on loop: EventLoop) async throws(ClusterError)
        -> Program
    {
        let example = "Pass an Atoll binary, such as .build/release/atoll."
        guard (1...Self.bytesMax).contains(Files.size(file)) else {
            let what =
                Files.exists(file) ? "\(file) is not an executable" : "there is no file \(file)"
            throw ClusterError(what, hint: example)
        }
        let copy = try self.copy(file)
        defer { unlink(copy) }
        let program: Program
        do throws(ClusterError) {
            program = try await Program.ask(copy, on: loop)
        } catch {
            throw ClusterError("\(file) cannot be used: \(error.message)", hint: example)
        }
        // Nodes may run the one that is there.
        if Files.size(self.file(of: program.build)) != Files.size(copy) {
            try self.place(copy, as: program)
        }
        return program
    }

    /// Copies the binary of this process here, whose file may be another one by now.
    public func addOwn() throws(ClusterError) {
        guard !self.has(Program.own.build) else { return }
        try self.place(try self.copy("/proc/self/exe"), as: .own)
    }

    /// Deletes all but these.
    public func keep(_ builds: Set<String>) {
        for name in Files.names(in: self.path) where Program.isBuild(name) && !builds.contains(name)
        {
            // What stays only takes room.
            try? Files.remove("\(self.path)/\(name)")
        }
    }

    private func copy(_ file: String) throws(ClusterError) -> String {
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

    private func place(_ copy: String, as program: Program) throws(ClusterError) {
        let file = self.file(of: program.build)
        do throws(FileError) {
            try Files.createDirectory(Files.directory(of: file))
            try Files.move(copy, to: file)
        } catch {
            throw ClusterError(error)
        }
    }
}
