import ControlAPI
import EventLoop
import HTTP
import JSON
import OperatingSystem

/// The fault that hit a request, as the request log names it.
final class RequestLogFaultTag {
    /// Nil for a fault of the whole endpoint, whose ID the gateway does not know.
    let id: String?
    let effect: String

    init(id: String? = nil, effect: String) { (self.id, self.effect) = (id, effect) }
}

/// A ring of the latest client requests.
///
/// It is always on, so adding a successful request neither parses nor allocates: it copies the
/// target and the two ends of the body into a slot. The supervisor parses them on demand.
final class RequestLog {
    /// How a request ended.
    struct Outcome {
        /// Nil if the client got no response.
        var status: Int?
        var startedAt: UInt64
        var endedAt: UInt64
    }

    private struct Entry {
        /// The gateway keeps every region that it has ever served.
        unowned(unsafe) let region: Region
        let outcome: Outcome
        /// The target, followed by the body or its two ends.
        let slot: UnsafeMutablePointer<UInt8>
        let targetCount: Int
        /// The length of the whole body, of which the slot may hold only the ends.
        let bodyCount: Int
        var hasNote = false
    }

    private static var capacity: Int { 4_096 }
    private static var targetBytes: Int { 64 }
    private static var headBytes: Int { 704 }
    private static var tailBytes: Int { 320 }
    private static var bodyBytes: Int { self.headBytes + self.tailBytes }
    private static var slotBytes: Int { self.targetBytes + self.bodyBytes }
    /// Room for the longest slots of all entries, and for the unused end of the ring.
    private static var ringBytes: Int { (self.capacity + 1) * self.slotBytes }

    /// Request number `n` is at position `n % capacity` of the entries and notes.
    private let entries = UnsafeMutablePointer<Entry>.allocate(capacity: RequestLog.capacity)
    /// Slots follow each other without gaps, so that short requests cause few cache misses.
    private let slots = UnsafeMutablePointer<UInt8>.allocate(capacity: RequestLog.ringBytes)
    private var nextSlotOffset = 0
    private var notes: [Int: (error: String?, fault: RequestLogFaultTag?)] = [:]
    /// The sequence number of the latest request.
    private var latest: UInt64 = 0
    private let epoch = readClock(CLOCK_REALTIME) / 1_000_000

    deinit {
        self.entries.deallocate()
        self.slots.deallocate()
    }

    private static func ringIndex(of number: UInt64) -> Int { Int(number % UInt64(self.capacity)) }

    // MARK: Writing

    /// Adds a request; `target` and `body` are ranges of `bytes`.
    func appendRequest(
        target: Range<Int>,
        body: Range<Int>,
        in bytes: [UInt8],
        region: Region,
        outcome: Outcome
    ) {
        precondition(max(target.upperBound, body.upperBound) <= bytes.count)
        self.latest += 1
        let position = Self.ringIndex(of: self.latest)
        if self.nextSlotOffset + Self.slotBytes > Self.ringBytes { self.nextSlotOffset = 0 }
        let slot = self.slots + self.nextSlotOffset
        let targetCount = min(target.count, Self.targetBytes)
        self.nextSlotOffset += targetCount + min(body.count, Self.bodyBytes)
        bytes.withUnsafeBufferPointer { buffer in
            guard let source = buffer.baseAddress else { return }
            let head = slot + targetCount
            memcpy(slot, source + target.lowerBound, targetCount)
            if body.count <= Self.bodyBytes {
                memcpy(head, source + body.lowerBound, body.count)
            } else {
                memcpy(head, source + body.lowerBound, Self.headBytes)
                let tail = source + body.upperBound - Self.tailBytes
                memcpy(head + Self.headBytes, tail, Self.tailBytes)
            }
        }
        (self.entries + position).initialize(
            to: Entry(
                region: region,
                outcome: outcome,
                slot: slot,
                targetCount: targetCount,
                bodyCount: body.count
            )
        )
    }

    /// Adds an error response and a fault to the latest request.
    func annotateLatestRequest(errorBody: ArraySlice<UInt8>, fault: RequestLogFaultTag?) {
        let position = Self.ringIndex(of: self.latest)
        self.notes[position] = (Self.errorName(in: errorBody), fault)
        self.entries[position].hasNote = true
    }

    /// The start of an error response that holds its type.
    static var errorBytes: Int { 160 }

    /// Returns the type of an error, which is the first member, as in `{"__type":"NAMESPACE#NAME"`.
    static func errorName(in body: ArraySlice<UInt8>) -> String? {
        let parts = body.prefix(self.errorBytes).split(separator: UInt8(ascii: "\""), maxSplits: 4)
        let isError = parts.count == 5 && parts[1].elementsEqual("__type".utf8)
        let name = isError ? parts[3].split(separator: UInt8(ascii: "#")).last : nil
        return name.map { String(decoding: $0, as: UTF8.self) }
    }

    // MARK: Reading

    /// Returns the newest requests after the cursor that are in the region and mention the table.
    func readPage(_ query: RequestLogQuery, now: UInt64) -> GatewayAPI.RequestLogWithRawBodies {
        // A cursor beyond the end comes from before a restart.
        let cursor = query.after.flatMap { $0 <= self.latest ? $0 : nil } ?? 0
        let floor = max(cursor, self.latest - min(self.latest, UInt64(Self.capacity)))
        let limit = min(query.limit ?? 100, RequestLogQuery.limitMax)
        let (table, wall) = (query.table.map { Array($0.utf8) }, readClock(CLOCK_REALTIME))
        var (number, found) = (self.latest, [UInt64]())
        while number > floor, found.count < limit {
            let position = Self.ringIndex(of: number)
            if query.region ?? self.entries[position].region.name
                == self.entries[position].region.name,
                table.map({ Self.containsWholeWord($0, in: self.storedBody(at: position)) }) ?? true
            {
                found.append(number)
            }
            number -= 1
        }
        return .init {
            ($0.page.next, $0.page.missed, $0.page.epoch) = (
                self.latest, number - cursor, self.epoch
            )
            $0.page.requests = found.reversed().map {
                self.makeLoggedRequest($0, now: now, wall: wall)
            }
            $0.bodies = found.reversed().map(self.rawBody)
        }
    }

    private func storedBody(at position: Int) -> UnsafeBufferPointer<UInt8> {
        UnsafeBufferPointer(
            start: self.entries[position].slot + self.entries[position].targetCount,
            count: min(self.entries[position].bodyCount, Self.bodyBytes)
        )
    }

    /// Whether a name occurs in a body other than as part of a longer word.
    private static func containsWholeWord(_ name: [UInt8], in body: UnsafeBufferPointer<UInt8>)
        -> Bool
    {
        func isWordCharacter(at index: Int) -> Bool {
            body.indices.contains(index)
                && (isalnum(Int32(body[index])) != 0 || body[index] == UInt8(ascii: "-")
                    || body[index] == UInt8(ascii: "_"))
        }
        guard let base = body.baseAddress, let first = name.first else { return false }
        var start = 0
        while start + name.count <= body.count,
            let found = memchr(base + start, Int32(first), body.count - name.count - start + 1)
        {
            start = UnsafeRawPointer(found) - UnsafeRawPointer(base)
            if memcmp(found, name, name.count) == 0, !isWordCharacter(at: start - 1),
                !isWordCharacter(at: start + name.count)
            {
                return true
            }
            start += 1
        }
        return false
    }

    private func makeLoggedRequest(_ number: UInt64, now: UInt64, wall: UInt64) -> LoggedRequest {
        let position = Self.ringIndex(of: number)
        let entry = self.entries[position]
        let note = entry.hasNote ? self.notes[position] : nil
        let target = ArraySlice(UnsafeBufferPointer(start: entry.slot, count: entry.targetCount))
        return LoggedRequest {
            let outcome = entry.outcome
            ($0.seq, $0.atMs) = (number, (wall &- (now - outcome.startedAt)) / 1_000_000)
            ($0.region, $0.operation) = (
                entry.region.name, RequestNameParser.operationName(inTarget: target)
            )
            ($0.status, $0.error) = (outcome.status, note?.error)
            $0.latencyUs = (outcome.endedAt - outcome.startedAt) / 1_000
            ($0.fault, $0.effect) = (note?.fault?.id, note?.fault?.effect)
        }
    }

    private func rawBody(_ number: UInt64) -> GatewayAPI.RequestBodyExcerpt {
        let position = Self.ringIndex(of: number)
        let body = self.storedBody(at: position)
        let isComplete = self.entries[position].bodyCount == body.count
        return .init {
            $0.head = String(
                decoding: body.prefix(isComplete ? .max : Self.headBytes),
                as: UTF8.self
            )
            $0.tail =
                isComplete ? nil : String(decoding: body.suffix(Self.tailBytes), as: UTF8.self)
        }
    }
}
