/// Returns an action that calls `handler` and interrupts blocking system calls.
public func makeSignalAction(_ handler: @escaping @convention(c) (Int32) -> Void) -> sigaction {
    var action = sigaction()
    action.__sigaction_handler.sa_handler = handler
    return action
}

public func isSignalIgnored(_ signal: Int32) -> Bool {
    var action = sigaction()
    sigaction(signal, nil, &action)
    let handler = unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
    return handler == unsafeBitCast(SIG_IGN, to: Int.self)
}

/// Keeps a signal pending until ``waitForSignal(_:nanoseconds:)`` consumes it.
public func blockSignal(_ signal: Int32) {
    var set = makeSignalSet(signal)
    sigprocmask(SIG_BLOCK, &set, nil)
}

/// Consumes a blocked signal; returns false if it is not pending and does not arrive in time.
public func waitForSignal(_ signal: Int32, nanoseconds: UInt64) -> Bool {
    var (set, timeout) = (makeSignalSet(signal), timespec())
    timeout.tv_sec = Int(nanoseconds / 1_000_000_000)
    timeout.tv_nsec = Int(nanoseconds % 1_000_000_000)
    return sigtimedwait(&set, nil, &timeout) == signal
}

private func makeSignalSet(_ signal: Int32) -> sigset_t {
    var set = sigset_t()
    sigemptyset(&set)
    sigaddset(&set, signal)
    return set
}
