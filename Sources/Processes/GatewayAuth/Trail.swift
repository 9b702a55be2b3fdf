import Audit
import ControlAPI
import EventLoop
import Gateway
import Glibc
import JSON
import Primitives

/// The file of audit records, a line each, and the one before it.
///
/// A record reaches the kernel before its answer reaches the client. A disk that takes none does
/// not stop the cluster: what is missing is counted, and told.
final class Trail {
    private let path: String
    private let loop: EventLoop
    private var file: AppendFile
    private var size: Int
    private var openedAt: UInt64
    /// Records that wait for the turn's end.
    private var pending = 0
    /// Since the gateway's start: for want of a file, and beyond what strangers may fill.
    private var lost = 0
    private var strangersLeftOut = 0
    private var strangers = (second: UInt64(0), count: 0)
    private var failure: String?

    /// Then the file becomes `….1`, in place of the one that was.
    private static let bytesMax = 64 << 20
    /// Or whoever reaches a port could flush out of the trail what has happened.
    private static let strangersPerSecond = 10
    private static let retryAfter: UInt64 = 1_000_000_000

    init(_ path: String, on loop: EventLoop) throws(LoopError) {
        self.path = path
        self.loop = loop
        self.file = try Self.open(path)
        self.size = self.file.size
        self.openedAt = loop.now
    }

    /// For its owner alone: it has the keys of items.
    private static func open(_ path: String) throws(LoopError) -> AppendFile {
        let made = Glibc.open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        if made >= 0 { close(made) }
        return try AppendFile(path, emptied: false)
    }

    /// Whether there is room for one more call whose signature was refused.
    func takesStranger() -> Bool {
        let second = self.loop.now / 1_000_000_000
        if second != self.strangers.second { self.strangers = (second, 0) }
        self.strangers.count += 1
        if self.strangers.count <= Self.strangersPerSecond { return true }
        self.strangersLeftOut += 1
        return false
    }

    func write(_ event: AuditEvent, _ answer: VisitAnswer?) {
        let line = event.record(
            id: Self.newID(),
            status: answer?.status,
            body: answer?.body ?? [],
            requestID: String(decoding: answer?.requestID ?? [], as: UTF8.self)
        ).serialized()
        self.renewIfDue()
        self.file.append { $0 += line + [0x0A] }
        self.size += line.count + 1
        self.pending += 1
    }

    func flush() {
        guard self.pending > 0 else { return }
        self.file.flush()
        if let failure = self.file.failure {
            self.lost += self.pending
            self.fail(failure)
        }
        self.pending = 0
    }

    var status: GatewayAPI.AuthStatus.Trail {
        .init {
            ($0.lost, $0.strangersLeftOut) = (self.lost, self.strangersLeftOut)
            $0.failure = self.failure
        }
    }

    /// Goes on in a new file when this one is full, has failed, or was deleted.
    private func renewIfDue() {
        let isFull = self.size >= Self.bytesMax
        guard isFull || self.loop.now > self.openedAt + Self.retryAfter else { return }
        self.openedAt = self.loop.now
        guard isFull || self.file.failure != nil || access(self.path, F_OK) != 0 else { return }
        self.flush()
        if isFull { rename(self.path, self.path + ".1") }
        self.size = 0
        do throws(LoopError) {
            self.file = try Self.open(self.path)
            self.size = self.file.size
        } catch {
            self.fail(error)
        }
    }

    private func fail(_ error: LoopError) {
        if error.description != self.failure { log("the audit trail: \(error.description)") }
        self.failure = error.description
    }

    /// A UUID of version 4.
    private static func newID() -> String {
        let high = UInt64.random(in: 0 ... .max) & ~0xF000 | 0x4000
        let low = UInt64.random(in: 0 ... .max) >> 2 | 1 << 63
        return ResourceID(high: high, low: low).text
    }
}
