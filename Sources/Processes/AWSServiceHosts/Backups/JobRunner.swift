import BackupService
import CommandKit
import EventLoop
import Glibc
import JSON

/// Runs `atoll job`, a process for each order, and reads what these say.
///
/// Order and output are files, which are deleted when the job ends.
@MainLoop final class JobRunner {
    private struct Job {
        let child: ChildProcess
        let path: String
    }

    /// What a job that is asked to stop is given for its reports.
    private static let grace: UInt64 = 10_000_000_000
    /// Of a line of its output.
    private static let lineBytesMax = 1 << 20

    private let loop: EventLoop
    private let folder: String
    private var jobs: [Ticket: Job] = [:]
    private var count = 0

    init(folder: String, on loop: EventLoop) {
        self.loop = loop
        self.folder = folder
        // Jobs end with the supervisor that began them.
        try? Files.remove(folder)
    }

    /// The last line of a job that could not say it.
    static func failure(_ message: String) -> JSONValue {
        [
            "failure": [
                "code": "InternalServerError", "message": .string(message), "isPassing": true,
            ]
        ]
    }

    /// `onEnd` is given the job's last line.
    func run(
        _ order: JSONValue,
        for ticket: Ticket,
        by program: String,
        onEnd: @escaping (JSONValue) -> Void
    ) throws(ClusterError) {
        self.count += 1
        let path = "\(self.folder)/\(self.count)"
        do throws(FileError) {
            try Files.createDirectory(self.folder)
            try Files.write(order.serialized(), to: path + ".json")
        } catch {
            throw ClusterError(error)
        }
        let output = open(path + ".log", O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0o644)
        guard output >= 0 else {
            throw ClusterError(FileError("write", path + ".log"))
        }
        defer { close(output) }
        var command = ChildProcess.Command(program, ["job", path + ".json"], output: output)
        command.endWithParent(signal: "KILL")
        do throws(LoopError) {
            let child = try self.loop.spawn(command) { status, signal in
                let end =
                    signal != 0 ? "was killed by signal \(signal)" : "exited with status \(status)"
                let line =
                    Self.last(of: path, limit: Self.lineBytesMax, ["result", "failure"])
                    ?? Self.failure("its job \(end): \(Files.lastLine(path + ".log") ?? "")")
                self.jobs[ticket] = nil
                for end in [".json", ".log"] { try? Files.remove(path + end) }
                onEnd(line)
            }
            self.jobs[ticket] = Job(child: child, path: path)
        } catch {
            throw ClusterError(error)
        }
    }

    private static func last(of path: String, limit: Int, _ members: [String]) -> JSONValue? {
        for line in Files.tail(path + ".log", limit: limit).split(separator: 0x0A).reversed() {
            guard let json = try? JSONValue(parsing: Array(line)) else { continue }
            if members.contains(where: { json[$0] != nil }) { return json }
        }
        return nil
    }

    /// How far each job that runs has last said it is.
    var progress: [Ticket: JSONValue] {
        self.jobs.compactMapValues {
            Self.last(of: $0.path, limit: 8_192, ["progress"])?["progress"]
        }
    }

    func stop(_ ticket: Ticket) {
        guard let child = self.jobs[ticket]?.child else { return }
        try? child.kill(SIGTERM)
        self.loop.timer(afterNanoseconds: Self.grace) { try? child.kill(SIGKILL) }
    }

    /// Returns when none is left.
    func killAll() async {
        for job in self.jobs.values { try? job.child.kill(SIGKILL) }
        while !self.jobs.isEmpty { await self.loop.sleep(milliseconds: 2) }
    }
}
