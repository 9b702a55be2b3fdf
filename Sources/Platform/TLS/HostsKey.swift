public import EventLoop
import Glibc

/// The secret by which the processes of a cluster on many hosts know each other.
public enum HostsKey {
    /// Where they find it: every orchestrator can put a secret there, and children inherit it.
    public static let variable = "ATOLL_HOSTS_KEY"

    /// A book with this process's key.
    public static func book(of hosts: [UInt16: String], listensAt address: ListenAddress = .every)
        throws(TLSError) -> HostBook
    {
        try HostBook(hosts: hosts, listensAt: address, key: try self.key())
    }

    private static func key() throws(TLSError) -> [UInt8] {
        let text = getenv(self.variable).map { String(cString: $0) } ?? ""
        // A secret that was made of a file ends with a line feed.
        let digits = text.filter { !$0.isWhitespace }.map(\.hexDigitValue)
        guard digits.count == 64, !digits.contains(nil) else {
            let what = text.isEmpty ? "is not set" : "is not 64 hexadecimal digits"
            throw TLSError(
                message: "\(self.variable) \(what); all hosts of a cluster need the same key; "
                    + "generate it once with: openssl rand -hex 32"
            )
        }
        return stride(from: 0, to: 64, by: 2).map {
            UInt8(16 * (digits[$0] ?? 0) + (digits[$0 + 1] ?? 0))
        }
    }
}

extension HostBook {
    /// A book whose connections are TLS 1.3 under a key of 32 bytes.
    public convenience init(hosts: [UInt16: String], listensAt address: ListenAddress, key: [UInt8])
        throws(TLSError)
    {
        let context = try TLSContext(sharedKey: key)
        self.init(hosts: hosts, listensAt: address) { TLSSession(context, dials: $0) }
    }
}
