public import Primitives

// One tag byte, then the fields in the order of their declaration; integers are varints. Entries
// carry no index: the first follows `previous`, and they are contiguous.

extension RaftMessage {
    private enum Tag: UInt8 {
        case append = 1
        case matched, rejected, requestVote, voteResponse, timeoutNow, resigned
    }

    /// Larger terms and indexes are rejected, so that incrementing never overflows.
    private static let counterMax: UInt64 = 1 << 62

    public func encode(into writer: inout ByteWriter) {
        switch self {
        case .append(let append):
            writer.u8(Tag.append.rawValue)
            append.encode(into: &writer)
        case .appendResponse(let response):
            switch response.outcome {
            case .matched(let index):
                writer.u8(Tag.matched.rawValue)
                writer.varint(response.term.value)
                writer.varint(index.value)
            case .rejected(let previous, let hint):
                writer.u8(Tag.rejected.rawValue)
                writer.varint(response.term.value)
                writer.varint(previous.value)
                writer.position(hint)
            }
        case .requestVote(let request):
            writer.u8(Tag.requestVote.rawValue)
            writer.varint(request.term.value)
            writer.position(request.last)
            writer.bool(request.isPreVote)
            writer.bool(request.isTransfer)
        case .voteResponse(let response):
            writer.u8(Tag.voteResponse.rawValue)
            writer.varint(response.term.value)
            writer.bool(response.isPreVote)
            writer.bool(response.isGranted)
        case .timeoutNow(let term):
            writer.u8(Tag.timeoutNow.rawValue)
            writer.varint(term.value)
        case .resigned(let term):
            writer.u8(Tag.resigned.rawValue)
            writer.varint(term.value)
        }
    }

    /// Decodes and validates one message, so that no later check is needed.
    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        let start = reader.offset
        guard let tag = Tag(rawValue: try reader.u8()) else { throw DecodingError(offset: start) }
        switch tag {
        case .append:
            self = .append(try Append(decoding: &reader))
        case .matched:
            let term = try reader.term()
            self = .appendResponse(
                AppendResponse(term: term, outcome: .matched(try reader.index()))
            )
        case .rejected:
            let term = try reader.term()
            let previous = try reader.index()
            let hint = try reader.position()
            self = .appendResponse(
                AppendResponse(term: term, outcome: .rejected(previous: previous, hint: hint))
            )
        case .requestVote:
            let term = try reader.term()
            let last = try reader.position()
            let isPreVote = try reader.bool()
            self = .requestVote(
                VoteRequest(
                    term: term,
                    last: last,
                    isPreVote: isPreVote,
                    isTransfer: try reader.bool()
                )
            )
        case .voteResponse:
            let term = try reader.term()
            let isPreVote = try reader.bool()
            self = .voteResponse(
                VoteResponse(term: term, isPreVote: isPreVote, isGranted: try reader.bool())
            )
        case .timeoutNow:
            self = .timeoutNow(try reader.term())
        case .resigned:
            self = .resigned(try reader.term())
        }
    }

    fileprivate static func counter(_ reader: inout ByteReader) throws(DecodingError) -> UInt64 {
        let value = try reader.varint()
        guard value <= Self.counterMax else { throw DecodingError(offset: reader.offset) }
        return value
    }
}

extension RaftMessage.Append {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.varint(self.term.value)
        writer.position(self.previous)
        writer.varint(self.commit.value)
        writer.bool(self.wantsResponse)
        writer.entries(self.entries)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        let term = try reader.term()
        let previous = try reader.position()
        let commit = try reader.index()
        let wantsResponse = try reader.bool()
        let entries = try reader.entries(after: previous, atMost: term)
        self.init(
            term: term,
            previous: previous,
            entries: entries,
            commit: commit,
            wantsResponse: wantsResponse
        )
    }
}

extension Entry {
    /// Reads an entry that follows `previous` in a leader's log of term `termMax`.
    fileprivate init(
        decoding reader: inout ByteReader,
        after previous: LogPosition,
        atMost termMax: Term
    ) throws(DecodingError) {
        let start = reader.offset
        let term = try reader.term()
        let kind = Kind(rawValue: try reader.u8())
        let payload = try reader.block()
        guard let kind, term >= previous.term, term <= termMax,
            payload.count <= ConsensusLimits.payloadBytesMax
        else { throw DecodingError(offset: start) }
        switch kind {
        case .command: break
        case .noop: if !payload.isEmpty { throw DecodingError(offset: start) }
        case .configuration: _ = try Configuration(payload: payload)
        }
        self.init(term: term, index: previous.index.next, kind: kind, payload: payload)
    }
}

extension ByteWriter {
    /// Encodes contiguous entries without indexes; the reader must know the preceding position.
    public mutating func entries(_ entries: [Entry]) {
        self.varint(UInt64(entries.count))
        for entry in entries {
            self.varint(entry.term.value)
            self.u8(entry.kind.rawValue)
            self.block(entry.payload)
        }
    }

    public mutating func position(_ position: LogPosition) {
        self.varint(position.index.value)
        self.varint(position.term.value)
    }
}

extension ByteReader {
    /// Entries that follow `previous` in a leader's log of term `termMax`.
    public mutating func entries(
        after previous: LogPosition,
        atMost termMax: Term
    ) throws(DecodingError) -> [Entry] {
        let count = try self.count()
        guard count <= ConsensusLimits.appendEntriesMax, previous.term <= termMax else {
            throw DecodingError(offset: self.offset)
        }
        var entries: [Entry] = []
        entries.reserveCapacity(count)
        var last = previous
        for _ in 0..<count {
            let entry = try Entry(decoding: &self, after: last, atMost: termMax)
            last = entry.position
            entries.append(entry)
        }
        return entries
    }

    fileprivate mutating func term() throws(DecodingError) -> Term {
        Term(try RaftMessage.counter(&self))
    }

    fileprivate mutating func index() throws(DecodingError) -> LogIndex {
        LogIndex(try RaftMessage.counter(&self))
    }

    public mutating func position() throws(DecodingError) -> LogPosition {
        let index = try self.index()
        return LogPosition(index: index, term: try self.term())
    }
}
