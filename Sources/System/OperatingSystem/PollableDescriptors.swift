import CLinux

/// A one-shot timer on the monotonic clock, whose descriptor is readable once it has expired.
public enum TimerDescriptor {
    /// Returns a descriptor that the caller must close, or -1 with `errno`.
    public static func open() -> Int32 {
        timerfd_create(CLOCK_MONOTONIC, Int32(TFD_NONBLOCK) | Int32(TFD_CLOEXEC))
    }

    /// Replaces the deadline, and clears an expiration.
    public static func arm(_ descriptor: Int32, afterNanoseconds delay: UInt64) {
        // Zero would disarm, and the kernel rejects seconds beyond its range.
        let bounded = min(max(1, delay), UInt64(Int64.max))
        var setting = itimerspec()
        setting.it_value.tv_sec = Int(bounded / 1_000_000_000)
        setting.it_value.tv_nsec = Int(bounded % 1_000_000_000)
        let status = timerfd_settime(descriptor, 0, &setting, nil)
        precondition(status == 0, "timerfd_settime accepts a bounded time")
    }

    public static func clearExpiration(_ descriptor: Int32) {
        var expirations: UInt64 = 0
        _ = read(descriptor, &expirations, 8)
    }
}

/// Returns a new descriptor that is readable whenever `descriptor` is, or -1 with `errno`.
public func openReadabilityProxy(for descriptor: Int32) -> Int32 {
    let proxy = epoll_create1(Int32(EPOLL_CLOEXEC))
    guard proxy >= 0 else { return -1 }
    var event = epoll_event()
    event.events = EPOLLIN.rawValue
    if epoll_ctl(proxy, EPOLL_CTL_ADD, descriptor, &event) == 0 { return proxy }
    let failure = errno
    close(proxy)
    errno = failure
    return -1
}
