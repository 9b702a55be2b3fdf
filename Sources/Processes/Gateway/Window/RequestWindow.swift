import ControlAPI
import EventLoop
import HTTP
import Primitives

/// The most recent client requests with their whole bodies, from which outages are measured.
///
/// It is always on, so adding a request only copies it. The supervisor fetches the requests during
/// an outage, and decodes them with ``RequestWindowDecoder``. They never reach a disk.
final class RequestWindow {
    private struct Chunk {
        /// The number of bytes that were added before this chunk.
        var offset: UInt64
        var bytes: [UInt8]
        /// The end of its last request.
        var end: UInt64
    }

    /// This holds a minute and a half of 1,000 small requests per second.
    private static var bytesMax: Int { 16 << 20 }
    /// A page has one chunk, which is small enough to encode without delaying a client.
    private static var chunkBytes: Int { 256 << 10 }
    /// A longer body would displace too much of the window, so it is left out.
    static var bodyBytesMax: Int { self.bytesMax / 4 }

    /// The full chunks, the oldest first.
    private var chunks: [Chunk] = []
    @exclusivity(unchecked) private var current = ByteWriter()
    private var currentOffset: UInt64 = 0
    /// The end of the last request that was dropped.
    private var droppedUntil: UInt64?

    /// Adds the request that `write` encodes.
    func append(end: UInt64, _ write: (inout ByteWriter) -> Void) {
        write(&self.current)
        if self.current.bytes.count >= Self.chunkBytes { self.closeChunk(end: end) }
    }

    private func closeChunk(end: UInt64) {
        let bytes = exchange(&self.current.bytes, with: [])
        self.chunks.append(Chunk(offset: self.currentOffset, bytes: bytes, end: end))
        self.currentOffset += UInt64(bytes.count)
        while self.currentOffset - self.chunks[0].offset > Self.bytesMax {
            var oldest = self.chunks.removeFirst()
            self.droppedUntil = oldest.end
            // Reused memory causes no page faults, but a large request's would never be freed.
            guard oldest.bytes.capacity <= 2 * Self.chunkBytes else { continue }
            oldest.bytes.removeAll(keepingCapacity: true)
            swap(&self.current.bytes, &oldest.bytes)
        }
        self.current.bytes.reserveCapacity(Self.chunkBytes + Self.chunkBytes / 16)
    }

    /// Returns the finished requests after a cursor, and whether they are the last.
    func read(_ query: GatewayAPI.RequestWindowQuery) -> (GatewayAPI.RequestWindowPage, Bool) {
        let all =
            self.chunks + [.init(offset: self.currentOffset, bytes: self.current.bytes, end: .max)]
        let index =
            query.cursor.map { cursor in all.lastIndex { $0.offset <= cursor } ?? 0 }
            ?? all.firstIndex { $0.end >= query.sinceNs } ?? 0
        let (chunk, cursor) = (all[index], query.cursor ?? 0)
        let page = GatewayAPI.RequestWindowPage {
            let read = Int(clamping: cursor - min(cursor, chunk.offset))
            $0.finished = Self.encode(Array(chunk.bytes.dropFirst(read)))
            $0.next = chunk.offset + UInt64(chunk.bytes.count)
            if cursor < chunk.offset {
                $0.skippedUntilNs = index > 0 ? all[index - 1].end : self.droppedUntil
            }
        }
        return (page, index == self.chunks.count)
    }

    static func encode(_ bytes: [UInt8]) -> String {
        String(decoding: Base64.encoded(bytes), as: UTF8.self)
    }
}

extension Gateway {
    func readRequestWindow(_ query: GatewayAPI.RequestWindowQuery) -> GatewayAPI.RequestWindowPage {
        var (page, isLast) = self.requestWindow.read(query)
        (page.startedAtNs, page.nowNs) = (self.startedAt, self.loop.now)
        guard isLast else { return page }
        var waiting = ByteWriter()
        for client in self.clients.values where client.awaitsResponse {
            client.encodeRequest(
                status: nil,
                end: .max,
                bodyBytesMax: RequestWindow.bodyBytesMax - waiting.bytes.count,
                into: &waiting
            )
        }
        page.waiting = RequestWindow.encode(waiting.bytes)
        return page
    }
}

extension ClientConnection {
    func addToWindow(status: Int?, errorBody: ArraySlice<UInt8>, end: UInt64) {
        self.gateway.requestWindow.append(end: end) {
            self.encodeRequest(status: status, errorBody: errorBody, end: end, into: &$0)
        }
    }

    /// Adds the current request if its client leaves without a response.
    func addUnansweredRequestToWindow() {
        guard self.awaitsResponse else { return }
        self.addToWindow(status: nil, errorBody: [], end: self.gateway.loop.now)
    }

    /// Encodes the current request as a ``WindowRecord``, if it is an operation of a region.
    fileprivate func encodeRequest(
        status: Int?,
        errorBody: ArraySlice<UInt8> = [],
        end: UInt64,
        bodyBytesMax: Int = RequestWindow.bodyBytesMax,
        into writer: inout ByteWriter
    ) {
        guard let region = self.region, let (bytes, target, body) = self.operation else { return }
        let isGenerated = self.request?.isControl == true
        let hasBody = body.count <= bodyBytesMax
        writer.writeU64(self.receivedAt)
        writer.writeU64(end)
        writer.writeU16(UInt16(clamping: status ?? 0))
        writer.writeU8(
            (isGenerated ? WindowRecord.generatedFlag : 0) | (hasBody ? WindowRecord.bodyFlag : 0)
        )
        if status != 200 { writer.writeSizedSlice(errorBody.prefix(RequestLog.errorBytes)) }
        writer.writeSizedBytes(region.nameBytes)
        writer.writeSizedSlice(bytes[target])
        if hasBody { writer.writeSizedSlice(bytes[body]) }
    }
}

/// One request in a ``RequestWindow``; its slices keep their positions in the page.
struct WindowRecord {
    static var generatedFlag: UInt8 { 1 }
    static var bodyFlag: UInt8 { 2 }

    let start, end: UInt64
    /// Nil if the client got no response.
    let status: Int?
    let isGenerated: Bool
    let errorBody, region, target: ArraySlice<UInt8>
    /// Nil if the body was too long to keep.
    let body: ArraySlice<UInt8>?

    init(from reader: inout ByteReader) throws(DecodingError) {
        self.start = try reader.readU64()
        self.end = try reader.readU64()
        let (status, flags) = (try reader.readU16(), try reader.readU8())
        self.status = status == 0 ? nil : Int(status)
        self.isGenerated = flags & Self.generatedFlag != 0
        self.errorBody = status == 200 ? [] : try reader.readSizedSlice()
        self.region = try reader.readSizedSlice()
        self.target = try reader.readSizedSlice()
        self.body = flags & Self.bodyFlag == 0 ? nil : try reader.readSizedSlice()
    }
}
