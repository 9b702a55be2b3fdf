import CommandKit
import EventLoop
import JSON
import OperatingSystem
import Primitives
import UserText

/// The process of the campaign driver, which `scripts/campaign.d/set_driver.py` implements.
///
/// The two sides exchange lines of JSON on a socket. Closing the socket stops the driver.
final class CampaignDriver {
    /// One line from the driver.
    struct Event: Decodable {
        var log: String?
        var jobs: Int?
        var running: [String]?
        /// The run that ended, with its exit status or the reason that it has no report.
        var key: String?
        var status: Int?
        var problem: String?
        var notes: [String]?
        /// The end of the run's output, which may hold withheld values.
        var output: String?
    }

    private let loop: EventLoop
    private let socket: Int32
    private let log: String
    private var process: ChildProcess?
    private var exitDescription: String?
    private var unsent: ArraySlice<UInt8> = []
    private var unread: [UInt8] = []

    private static let stopTimeout: Nanoseconds = .seconds(20)

    init(_ commandLine: [String], log: String) throws(ClusterError) {
        do { self.loop = try EventLoop() } catch { throw ClusterError(error) }
        guard let sockets = openSocketPair(.stream) else {
            throw ClusterError(FileError("open", "a socket to the campaign driver"))
        }
        (self.socket, self.log) = (sockets[0], log)
        var command = ChildProcess.Command(commandLine[0], Array(commandLine.dropFirst()))
        command.shared = sockets[1]
        command.terminateWithParent(signal: "KILL")
        defer { for case let file? in [command.output, command.shared] { close(file) } }
        try? Files.remove(log)
        do throws(LoopError) {
            command.output = try Files.openLog(log)
            self.process = try self.loop.spawn(command) {
                self.exitDescription = ChildProcess.exitDescription(status: $0, signal: $1)
            }
        } catch {
            throw ClusterError(error)
        }
    }

    deinit { close(self.socket) }

    /// Queues a message, which ``poll()`` sends.
    func send(_ message: JSONValue) { self.unsent += message.serialized() + [0x0A] }

    /// Waits for a moment and returns the new events; throws once the driver has exited.
    func poll() throws(ClusterError) -> [Event] {
        let flags = Int32(MSG_DONTWAIT | MSG_NOSIGNAL)
        let sent = self.unsent.withUnsafeBytes {
            OperatingSystem.send(self.socket, $0.baseAddress, $0.count, flags)
        }
        self.unsent = self.unsent.dropFirst(max(0, sent))
        self.wait()
        var chunk = [UInt8](repeating: 0, count: 1 << 16)
        let count = recv(self.socket, &chunk, chunk.count, Int32(MSG_DONTWAIT))
        if count <= 0, let exit = self.exitDescription { throw self.explain(exit) }
        self.unread += chunk.prefix(max(0, count))
        var events: [Event] = []
        while let end = self.unread.firstIndex(of: 0x0A) {
            guard let event: Event = try? JSONValue(parsing: Array(self.unread[..<end])).decoded()
            else {
                throw ClusterError(
                    "the campaign driver sent an invalid message",
                    hint: "Install the binary and the driver from the same version of Atoll."
                )
            }
            events.append(event)
            self.unread.removeSubrange(...end)
        }
        return events
    }

    /// Waits until the driver has stopped its tasks; another Ctrl-C kills it.
    func stop() {
        shutdown(self.socket, Int32(SHUT_RDWR))
        let deadline = self.loop.now + Self.stopTimeout
        while self.exitDescription == nil {
            if self.loop.now > deadline || InterruptSignal.wasReceived {
                try? self.process?.kill(SIGKILL)
            }
            self.wait()
        }
    }

    private func wait() {
        _ = self.loop.startTimer(afterNanoseconds: .milliseconds(100)) { self.loop.stop() }
        self.loop.run()
    }

    /// Returns the driver's own error message, if it printed one.
    private func explain(_ exit: String) -> ClusterError {
        let prefix = "campaign: "
        let lines = String(decoding: Files.readTail(self.log, limit: 16_384), as: UTF8.self)
            .split(separator: "\n").map { TextEscaper.escapeForTerminal($0, max: 500) }
        let fallback = "See \(self.log). The same command continues the set."
        guard let start = lines.lastIndex(where: { $0.hasPrefix(prefix) }) else {
            return ClusterError("the campaign driver ended early (\(exit))", hint: fallback)
        }
        let hint = lines[(start + 1)...].joined(separator: "\n").drop { $0 == " " }
        return ClusterError(
            String(lines[start].dropFirst(prefix.count)),
            hint: hint.isEmpty ? fallback : String(hint)
        )
    }
}
