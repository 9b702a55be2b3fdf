import OperatingSystem
import Primitives

/// Queues the frames of all node pairs that share the bandwidth limit between two regions.
///
/// Receivers delay frames, and they are separate processes. They divide the link's time with
/// byte-range locks on an empty file, in which one byte stands for one nanosecond of the monotonic
/// clock. Each node pair locks the interval of its latest frame, and a new frame goes after the
/// last locked interval. No call blocks, so a frozen node stops no other. Locks end with their
/// process, so no backlog survives a restart.
public final class SharedBandwidth {
    /// The most lock operations for one frame, far more than competing nodes can cause.
    private static let attemptsMax = 100_000

    private let folder: String
    private let linkName: (NodeID) -> String?
    private let report: (String) -> Void
    /// The open file of each sender's link; negative if that link is not shared.
    private var files: [NodeID: Int32] = [:]
    /// The end of each sender's own lock, which the kernel does not report as a conflict.
    private var ends: [NodeID: UInt64] = [:]
    /// How long each sender's latest frame has to wait for its link.
    private(set) var queueDelays: [NodeID: Nanoseconds] = [:]

    /// Uses the folder `links` beside the cluster's membership file.
    ///
    /// `linkName` names the link on which a sender's frames arrive, or returns nil if no other node
    /// pair uses it. `report` receives log lines.
    init(
        besideFile path: String,
        linkName: @escaping (NodeID) -> String?,
        report: @escaping (String) -> Void
    ) {
        self.folder = siblingPath("links", of: path)
        (self.linkName, self.report) = (linkName, report)
    }

    deinit { for file in self.files.values where file >= 0 { close(file) } }

    /// Reserves the link for a frame, and returns when its transmission starts.
    func reserve(bytes: Int, from sender: NodeID, on link: LinkSettings, earliest: Instant)
        -> Instant
    {
        guard let rate = link.bandwidth, rate > 0, !link.isCut else { return earliest }
        let file = self.files[sender] ?? self.openFile(of: sender, rate: rate)
        self.files[sender] = file
        guard file >= 0 else { return earliest }
        let length = off_t(clamping: max(1, Nanoseconds.seconds(UInt64(bytes)) / rate))
        var start = off_t(clamping: max(1, earliest.nanoseconds, self.ends[sender] ?? 0))
        for _ in 0..<Self.attemptsMax {
            var other = Self.makeLock(F_WRLCK, start: start, length: 0)
            guard fcntl(file, LockCommand.get, &other) == 0 else { break }
            guard other.l_type == F_UNLCK else {
                start = max(start, other.l_start &+ other.l_len)
                continue
            }
            var own = Self.makeLock(F_WRLCK, start: start, length: length)
            guard fcntl(file, LockCommand.set, &own) == 0 else { continue }
            var earlier = Self.makeLock(F_UNLCK, start: 0, length: start)
            _ = fcntl(file, LockCommand.set, &earlier)
            self.ends[sender] = UInt64(start) + UInt64(length)
            self.queueDelays[sender] = UInt64(start) - earliest.nanoseconds
            return Instant(nanoseconds: UInt64(start))
        }
        self.reportFailure()
        self.cancelReservations(of: sender)
        self.files[sender] = -1
        return earliest
    }

    /// Takes a sender's backlog off its link, as every change of its limit requires.
    func cancelReservations(of sender: NodeID) {
        self.ends[sender] = nil
        self.queueDelays[sender] = nil
        if let file = self.files.removeValue(forKey: sender), file >= 0 { close(file) }
    }

    private func openFile(of sender: NodeID, rate: UInt64) -> Int32 {
        guard let name = self.linkName(sender) else { return -1 }
        mkdir(self.folder, 0o700)
        let file = open("\(self.folder)/\(name)-\(rate)", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        if file < 0 { self.reportFailure() }
        return file
    }

    private func reportFailure() {
        let reason = String(cString: strerror(errno))
        self.report(
            "cannot lock a file in \(self.folder) (\(reason)), so the bandwidth limit applies to "
                + "each pair of nodes; put the cluster directory on a writable local disk"
        )
    }

    /// Describes a range of the file; a length of zero has no end.
    private static func makeLock(_ type: Int32, start: off_t, length: off_t) -> flock {
        var lock = flock()
        (lock.l_type, lock.l_start, lock.l_len) = (Int16(type), start, length)
        return lock
    }
}
