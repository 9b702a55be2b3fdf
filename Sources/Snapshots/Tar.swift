import CommandKit
import Glibc

/// One run of the program `tar` on an archive that zstd compresses.
final class Tar {
    /// What it prints.
    let output: UnsafeMutablePointer<FILE>
    private let errors: UnsafeMutablePointer<FILE>
    private var pid: pid_t = 0

    init(_ words: [String]) throws(ClusterError) {
        var ends: [Int32] = [0, 0]
        guard pipe(&ends) == 0, let output = fdopen(ends[0], "r"), let errors = tmpfile() else {
            throw ClusterError(file: FileError("run", "tar"))
        }
        (self.output, self.errors) = (output, errors)
        defer { close(ends[1]) }
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO)
        posix_spawn_file_actions_adddup2(&actions, fileno(errors), STDERR_FILENO)
        posix_spawn_file_actions_addclose(&actions, ends[0])
        // Without TAR_OPTIONS and the like.
        let path = getenv("PATH").map { String(cString: $0) } ?? "/usr/bin:/bin"
        let arguments = (["tar", "--zstd"] + words).map { strdup($0) } + [nil]
        let environment = [strdup("PATH=" + path), nil]
        defer { for text in arguments + environment { free(text) } }
        errno = posix_spawnp(&self.pid, "tar", &actions, nil, arguments, environment)
        guard errno == 0 else {
            throw ClusterError(FileError("run", "tar").description, hint: Self.installation)
        }
    }

    deinit {
        fclose(self.output)
        fclose(self.errors)
        guard self.pid != 0 else { return }
        kill(self.pid, SIGKILL)
        waitpid(self.pid, nil, 0)
    }

    private static let installation = "Snapshots need tar and zstd: apt-get install tar zstd"

    /// Waits for its end, when all that it prints was read.
    ///
    /// - Returns: the first line of its complaint; nil when it has done its work.
    /// - Throws: when there is no zstd.
    func end() throws(ClusterError) -> String? {
        var status: Int32 = 0
        while waitpid(self.pid, &status, 0) < 0, errno == EINTR {}
        self.pid = 0
        // Exit status 1 says that a file has changed, as it does when another link to it goes.
        guard status != 0, status != 1 << 8 else { return nil }
        var said = [UInt8](repeating: 0, count: 400)
        let count = max(0, pread(fileno(self.errors), &said, said.count, 0))
        let line = said[..<count].split(separator: 0x0A).first ?? []
        let text = CellText.line(String(decoding: line, as: UTF8.self))
        guard text.firstRange(of: "Cannot exec") == nil, text.firstRange(of: "not found") == nil
        else { throw ClusterError(text, hint: Self.installation) }
        return text.isEmpty ? "tar was terminated" : text
    }
}
