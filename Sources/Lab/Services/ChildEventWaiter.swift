import OperatingSystem

/// The end of the waiter's socket pair to which the signal handler writes.
nonisolated(unsafe) private var signalSocket: Int32 = -1

/// Lets a process without an event loop sleep until a child changes state or input arrives.
///
/// It takes over SIGCHLD, so a process has at most one. The caller must check its children once
/// before the first wait.
public struct ChildEventWaiter {
    private let socket: Int32

    /// Returns nil if no descriptors are left.
    public init?() {
        guard let ends = openSocketPair(.stream, blocking: false) else { return nil }
        (self.socket, signalSocket) = (ends[0], ends[1])
        signal(SIGCHLD) { _ in
            let failure = errno
            var byte: UInt8 = 0
            // If the socket is full, the next wait returns at once anyway.
            _ = write(signalSocket, &byte, 1)
            errno = failure
        }
    }

    /// Returns the descriptors that are readable or closed; none after SIGCHLD or the timeout.
    @discardableResult
    public func wait(for descriptors: [Int32], atMostMilliseconds timeout: Int32? = nil) -> [Int32]
    {
        var files = (descriptors + [self.socket]).map {
            pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
        }
        guard poll(&files, nfds_t(files.count), timeout ?? -1) > 0 else { return [] }
        if files.removeLast().revents != 0 {
            var bytes = [UInt8](repeating: 0, count: 256)
            _ = read(self.socket, &bytes, bytes.count)
        }
        return files.filter { $0.revents != 0 }.map(\.fd)
    }
}
