import CUV

/// Maps the ports of a multi-host cluster to their hosts, and secures connections to them.
///
/// Port numbers are unique within a cluster, so a port identifies a process. A loop with a
/// directory dials these ports on their hosts, accepts remote connections on them, and passes no
/// data until the peer has authenticated. All other ports are local.
public final class HostPortMap {
    /// The timeout for resolution, connection and handshake together, in nanoseconds.
    ///
    /// An unreachable host sends no rejection.
    public static let timeout: UInt64 = 3_000_000_000

    let hosts: [UInt16: String]
    let address: ListenAddress
    let cipher: (_ dials: Bool) -> (any StreamCipher)?
    let names = HostResolver()

    /// Creates a directory from each port's host name or IPv4 address.
    ///
    /// This process listens at `address`. `cipher` creates a connection's cipher, or returns nil if
    /// out of memory.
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

/// One end of a transparently encrypted connection.
public protocol StreamCipher: AnyObject {
    /// Whether both ends have authenticated.
    var isEstablished: Bool { get }
    /// Whether the handshake has bytes to send.
    var hasOutput: Bool { get }

    /// Decrypts bytes and passes on the plaintext; returns false if the stream has ended or failed.
    func decrypt(_ bytes: UnsafeRawBufferPointer, _ take: (UnsafeRawBufferPointer) -> Void) -> Bool

    /// Encrypts `out` in place from `start`; returns false if the stream accepts no more.
    func encrypt(_ out: inout [UInt8], from start: Int) -> Bool
}

extension EventLoop {
    /// The directory of remote ports; nil if all peers are on this machine.
    public var hostDirectory: HostPortMap? {
        get { self.state.hostDirectory }
        set { self.state.hostDirectory = newValue }
    }
}
