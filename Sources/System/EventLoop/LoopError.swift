import CUV

/// A failed system call of the loop, in libuv's numbering (negative errno) with a text for people.
public struct LoopError: Error, Equatable, Sendable, CustomStringConvertible {
    /// libuv's code: a negated errno, or one of its own such as end-of-file.
    public let code: Int32
    public let description: String

    public init(code: Int32, description: String) {
        self.code = code
        self.description = description
    }

    init(_ code: Int32, while action: String) {
        self.init(code: code, description: "\(action): \(String(cString: uv_strerror(code)))")
    }

    public var isRefused: Bool { self.code == UV_ECONNREFUSED.rawValue }
    public var isTimeout: Bool { self.code == UV_ETIMEDOUT.rawValue }
    /// Whether one end of a connection between hosts rejected the other's key.
    public var isKeyMismatch: Bool { self.code == UV_EACCES.rawValue }
    /// Whether this process ran out of descriptors or ports, which implies nothing about the peer.
    public var isOutOfSockets: Bool {
        [UV_EMFILE, UV_ENFILE, UV_EADDRNOTAVAIL].contains { $0.rawValue == self.code }
    }
}

/// Turns libuv's negative results into ``LoopError``.
func checkLibuvStatus(_ status: Int32, while action: @autoclosure () -> String) throws(LoopError) {
    if status < 0 { throw LoopError(status, while: action()) }
}
