import EventLoop

final class DaxConnection: Conversation {
    init(_ server: CacheServer, _ tcp: TCPConnection) { tcp.abort() }
    func received(_ bytes: UnsafeRawBufferPointer) {}
    func drained() {}
}
