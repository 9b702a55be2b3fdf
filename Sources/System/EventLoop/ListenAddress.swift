import OperatingSystem

/// A local IPv4 address to listen on.
public struct ListenAddress: Equatable, Sendable {
    /// In the machine's byte order.
    let bits: UInt32
    /// Whether this is `::1`, the only IPv6 address; ``bits`` is then 127.0.0.1.
    fileprivate var isIPv6 = false

    /// 127.0.0.1, which only this machine can reach.
    public static let loopback = ListenAddress(bits: 0x7F00_0001)

    /// 0.0.0.0, which listens on all interfaces.
    public static let wildcard = ListenAddress(bits: 0)

    static let ipv6Loopback = ListenAddress(bits: loopback.bits, isIPv6: true)

    private init(bits: UInt32, isIPv6: Bool = false) { (self.bits, self.isIPv6) = (bits, isIPv6) }

    init(_ socket: sockaddr_in) { self.bits = UInt32(bigEndian: socket.sin_addr.s_addr) }

    /// Reads four numbers with dots; nil for anything else.
    public init?(_ text: String) {
        var address = in_addr()
        guard inet_pton(AF_INET, text, &address) == 1 else { return nil }
        self.bits = UInt32(bigEndian: address.s_addr)
    }

    public var text: String {
        stride(from: 24, through: 0, by: -8).map { "\(self.bits >> $0 & 0xFF)" }
            .joined(separator: ".")
    }

    public var isLoopback: Bool { self.bits >> 24 == 127 }

    /// 0.0.0.0 stands for every address of this machine, 127.0.0.1 among them.
    public var isWildcard: Bool { self.bits == 0 }
}

/// Calls `body` with the address of a port.
func withSocketAddress<Value>(
    _ address: ListenAddress,
    port: UInt16,
    _ body: (UnsafePointer<sockaddr>) -> Value
) -> Value {
    if address.isIPv6 {
        var socket = sockaddr_in6()
        socket.sin6_family = sa_family_t(AF_INET6)
        (socket.sin6_port, socket.sin6_addr) = (port.bigEndian, in6addr_loopback)
        return withUnsafePointer(to: &socket) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0) }
        }
    }
    var socket = sockaddr_in()
    socket.sin_family = sa_family_t(AF_INET)
    socket.sin_port = port.bigEndian
    socket.sin_addr.s_addr = address.bits.bigEndian
    return withUnsafePointer(to: &socket) {
        $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0) }
    }
}
