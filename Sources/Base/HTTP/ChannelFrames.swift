/// One request or response on a channel: a connection that carries many item requests at once.
///
/// The gateway opens a channel with `GET /_atoll/channel`. After the 200 response, both directions
/// carry frames, and responses may come in any order. All numbers are little-endian.
///
/// ```
/// length u32 | slot u16 | code u16 | prefix length u16 | prefix | payload
/// ```
///
/// | | code | prefix | payload |
/// |---|---|---|---|
/// | request | ``wantsVersions`` or zero | `X-Amz-Target` | the body |
/// | response | the HTTP status | a leader hint, or nothing | the whole HTTP response |
///
/// The pointers are valid only inside the call that receives the frame.
public struct MultiplexedFrame {
    public static let path = "/_atoll/channel"
    /// A slot carries one request at a time, so this bounds the requests in flight.
    public static let slotsMax = 256
    public static let requestBodyBytesMax = 32 << 10
    public static let wantsVersions = 1
    static let headerBytes = 10

    public let slot: Int
    public let code: Int
    public let prefix: UnsafeRawBufferPointer
    public let payload: UnsafeRawBufferPointer

    /// Appends a frame; `payload` appends its last part.
    public static func append(
        slot: Int,
        code: Int,
        prefix: UnsafeRawBufferPointer,
        to out: inout [UInt8],
        payload: (inout [UInt8]) -> Void
    ) {
        let start = out.count
        let header = (
            UInt32(0), UInt16(slot).littleEndian, UInt16(code).littleEndian,
            UInt16(prefix.count).littleEndian
        )
        withUnsafeBytes(of: header) { out.append(contentsOf: $0) }
        if !prefix.isEmpty { out.append(contentsOf: prefix) }
        payload(&out)
        let length = UInt32(out.count - start).littleEndian
        out.withUnsafeMutableBytes {
            $0.storeBytes(of: length, toByteOffset: start, as: UInt32.self)
        }
    }
}

/// Splits a channel's bytes into frames, and copies only a frame that arrives in pieces.
public struct MultiplexedFrameReader {
    private let frameBytesMax: Int
    /// The beginning of the next frame.
    private var partial: [UInt8] = []

    private static let keptCapacity = 128 << 10

    public init(payloadBytesMax: Int) {
        self.frameBytesMax = MultiplexedFrame.headerBytes + Int(UInt16.max) + payloadBytesMax
    }

    /// Passes each complete frame to `handle`.
    ///
    /// - Returns: false if a frame is malformed or `handle` rejects it; the connection must close.
    public mutating func readFrames(
        _ bytes: UnsafeRawBufferPointer,
        _ handle: (MultiplexedFrame) -> Bool
    )
        -> Bool
    {
        if self.partial.isEmpty {
            guard let end = self.parseCompleteFrames(bytes, handle) else { return false }
            if end < bytes.count {
                self.partial.append(contentsOf: UnsafeRawBufferPointer(rebasing: bytes[end...]))
            }
            return true
        }
        self.partial.append(contentsOf: bytes)
        guard let end = self.partial.withUnsafeBytes({ self.parseCompleteFrames($0, handle) })
        else { return false }
        if end > 0 { self.partial.removeFirst(end) }
        if self.partial.isEmpty, self.partial.capacity > Self.keptCapacity { self.partial = [] }
        return true
    }

    /// Returns the offset after the last complete frame, or nil on an error.
    private func parseCompleteFrames(
        _ bytes: UnsafeRawBufferPointer,
        _ handle: (MultiplexedFrame) -> Bool
    ) -> Int? {
        var start = 0
        while bytes.count - start >= MultiplexedFrame.headerBytes {
            func readUInt16(_ offset: Int) -> Int {
                Int(bytes[start + offset]) | Int(bytes[start + offset + 1]) << 8
            }
            let (length, slot) = (readUInt16(0) | readUInt16(2) << 16, readUInt16(4))
            let prefix = start + MultiplexedFrame.headerBytes
            let (payload, end) = (prefix + readUInt16(8), start + length)
            guard payload <= end, length <= self.frameBytesMax, slot < MultiplexedFrame.slotsMax
            else {
                return nil
            }
            guard end <= bytes.count else { break }
            let frame = MultiplexedFrame(
                slot: slot,
                code: readUInt16(6),
                prefix: UnsafeRawBufferPointer(rebasing: bytes[prefix..<payload]),
                payload: UnsafeRawBufferPointer(rebasing: bytes[payload..<end])
            )
            guard handle(frame) else { return nil }
            start = end
        }
        return start
    }
}
