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
            writer.writeU8(Tag.append.rawValue)
            append.encode(into: &writer)
        case .appendResponse(let response):
            switch response.outcome {
            case .matched(let index):
                writer.writeU8(Tag.matched.rawValue)
                writer.writeVarint(response.term.value)
                writer.writeVarint(index.value)
            case .rejected(let previous, let hint):
                writer.writeU8(Tag.rejected.rawValue)
                writer.writeVarint(response.term.value)
                writer.writeVarint(previous.value)
                writer.writeLogPosition(hint)
            }
        case .requestVote(let request):
            writer.writeU8(Tag.requestVote.rawValue)
            writer.writeVarint(request.term.value)
            writer.writeLogPosition(request.last)
            writer.writeBool(request.isPreVote)
            writer.writeBool(request.isTransfer)
        case .voteResponse(let response):
            writer.writeU8(Tag.voteResponse.rawValue)
            writer.writeVarint(response.term.value)
            writer.writeBool(response.isPreVote)
            writer.writeBool(response.isGranted)
        case .timeoutNow(let term):
            writer.writeU8(Tag.timeoutNow.rawValue)
            writer.writeVarint(term.value)
        case .resigned(let term):
            writer.writeU8(Tag.resigned.rawValue)
            writer.writeVarint(term.value)
        }
    }

    /// Decodes and validates one message, so that no later check is needed.
    public init(decoding reader: inout ByteReader) throws(DecodingError) {
        let start = reader.offset
        guard let tag = Tag(rawValue: try reader.readU8()) else {
            throw DecodingError(offset: start)
        }
        switch tag {
        case .append:
            self = .append(try Append(decoding: &reader))
        case .matched:
            let term = try reader.readTerm()
            self = .appendResponse(
                AppendResponse(term: term, outcome: .matched(try reader.readLogIndex()))
            )
        case .rejected:
            let term = try reader.readTerm()
            let previous = try reader.readLogIndex()
            let hint = try reader.readLogPosition()
            self = .appendResponse(
                AppendResponse(term: term, outcome: .rejected(previous: previous, hint: hint))
            )
        case .requestVote:
            let term = try reader.readTerm()
            let last = try reader.readLogPosition()
            let isPreVote = try reader.readBool()
            self = .requestVote(
                VoteRequest(
                    term: term,
                    last: last,
                    isPreVote: isPreVote,
                    isTransfer: try reader.readBool()
                )
            )
        case .voteResponse:
            let term = try reader.readTerm()
            let isPreVote = try reader.readBool()
            self = .voteResponse(
                VoteResponse(term: term, isPreVote: isPreVote, isGranted: try reader.readBool())
            )
        case .timeoutNow:
            self = .timeoutNow(try reader.readTerm())
        case .resigned:
            self = .resigned(try reader.readTerm())
        }
    }

    fileprivate static func decodeTermOrIndex(_ reader: inout ByteReader) throws(DecodingError)
        -> UInt64
    {
        let value = try reader.readVarint()
        guard value <= Self.counterMax else { throw DecodingError(offset: reader.offset) }
        return value
    }
}

extension RaftMessage.Append {
    fileprivate func encode(into writer: inout ByteWriter) {
        writer.writeVarint(self.term.value)
        writer.writeLogPosition(self.previous)
        writer.writeVarint(self.commit.value)
        writer.writeBool(self.wantsResponse)
        writer.writeLogEntries(self.entries)
    }

    fileprivate init(decoding reader: inout ByteReader) throws(DecodingError) {
        let term = try reader.readTerm()
        let previous = try reader.readLogPosition()
        let commit = try reader.readLogIndex()
        let wantsResponse = try reader.readBool()
        let entries = try reader.readLogEntries(after: previous, atMost: term)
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
        let term = try reader.readTerm()
        let kind = Kind(rawValue: try reader.readU8())
        let payload = try reader.readSizedBytes()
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
    public mutating func writeLogEntries(_ entries: [Entry]) {
        self.writeVarint(UInt64(entries.count))
        for entry in entries {
            self.writeVarint(entry.term.value)
            self.writeU8(entry.kind.rawValue)
            self.writeSizedBytes(entry.payload)
        }
    }

    public mutating func writeLogPosition(_ position: LogPosition) {
        self.writeVarint(position.index.value)
        self.writeVarint(position.term.value)
    }
}

extension ByteReader {
    /// Entries that follow `previous` in a leader's log of term `termMax`.
    public mutating func readLogEntries(
        after previous: LogPosition,
        atMost termMax: Term
    ) throws(DecodingError) -> [Entry] {
        let count = try self.readCount()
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

    fileprivate mutating func readTerm() throws(DecodingError) -> Term {
        Term(try RaftMessage.decodeTermOrIndex(&self))
    }

    fileprivate mutating func readLogIndex() throws(DecodingError) -> LogIndex {
        LogIndex(try RaftMessage.decodeTermOrIndex(&self))
    }

    public mutating func readLogPosition() throws(DecodingError) -> LogPosition {
        let index = try self.readLogIndex()
        return LogPosition(index: index, term: try self.readTerm())
    }
}
