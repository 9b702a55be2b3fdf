/// Starts a thread, which the caller must join or detach; returns nil with `errno` on failure.
public func startThread(
    context: UnsafeMutableRawPointer,
    _ main: @escaping @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer?
) -> pthread_t? {
    var thread = pthread_t()
    let status = pthread_create(&thread, nil, main, context)
    guard status != 0 else { return thread }
    errno = status
    return nil
}
