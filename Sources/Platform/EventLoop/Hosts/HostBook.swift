import CUV

/// The ports of a cluster whose nodes are on many hosts, and how connections to them are secured.
///
/// Each process of a cluster has port numbers of its own, so a port says who is meant, wherever
/// that is. A loop with a book dials its ports at their hosts, listens on them for other hosts,
/// and lets nothing pass either way before the other end has proved itself to the cipher. All
/// other ports stay those of this machine.
public final class HostBook {
    /// For name, connection and handshake together, in nanoseconds: a host that is cut off
    /// refuses nothing.
    public static let patience: UInt64 = 3_000_000_000

    let hosts: [UInt16: String]
    let address: ListenAddress
    let cipher: (_ dials: Bool) -> (any StreamCipher)?
    let names = HostNames()

    /// - Parameters:
    ///   - hosts: a name or an IPv4 address, by port.
    ///   - address: where this process listens on ports of the book.
    ///   - cipher: makes one for a connection; nil when there is no memory for it.
    public init(
        hosts: [UInt16: String],
        listensAt address: ListenAddress,
        cipher: @escaping (_ dials: Bool) -> (any StreamCipher)?
    ) {
        self.hosts = hosts
        self.address = address
        self.cipher = cipher
    }
}

/// One side of a connection that is encrypted beneath its user.
public protocol StreamCipher: AnyObject {
    /// Each side has proved who it is.
    var isEstablished: Bool { get }
    /// The handshake has something to say.
    var hasOutput: Bool { get }

    /// Hands on what the bytes say; false when nothing more can come.
    func decrypt(_ bytes: UnsafeRawBufferPointer, _ take: (UnsafeRawBufferPointer) -> Void) -> Bool

    /// Replaces what `out` has from `start` on by what is to be sent; false when it takes no more.
    func encrypt(_ out: inout [UInt8], from start: Int) -> Bool
}

extension EventLoop {
    /// Nil while all that this loop talks to is on this machine.
    public var hostBook: HostBook? {
        get { self.state.hostBook }
        set { self.state.hostBook = newValue }
    }
}
