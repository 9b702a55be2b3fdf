import OperatingSystem
import PartitionStore

/// An injected fault of the disk under a journal; the default is a healthy disk.
public struct DiskFault: Equatable, Sendable {
    public enum Failure: Sendable { case io, full }

    public var latencyUs: UInt64
    public var failure: Failure?

    public init(latencyUs: UInt64 = 0, failure: Failure? = nil) {
        (self.latencyUs, self.failure) = (latencyUs, failure)
    }

    /// Blocks the thread and fails as the system call would.
    func delayOrFailWrite(to file: String) throws(StoreError) {
        var left = timespec(
            tv_sec: Int(self.latencyUs / 1_000_000),
            tv_nsec: Int(self.latencyUs % 1_000_000) * 1_000
        )
        var wanted = left
        while self.latencyUs > 0, nanosleep(&wanted, &left) != 0, errno == EINTR { wanted = left }
        guard let failure else { return }
        throw StoreError(errno: failure == .full ? ENOSPC : EIO, "write to \(file)")
    }
}
