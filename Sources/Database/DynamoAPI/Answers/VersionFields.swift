import GlobalReplication
public import HTTP
import Primitives

/// The header lines in which an answer tells of versions, to a client that sent
/// `x-atoll-history: 1`.
///
/// `x-atoll-stamp` (`time.rank`) and `x-atoll-write` are those of the version written or read,
/// `x-atoll-previous-stamp` and `x-atoll-previous-write` those of the item that a write replaced
/// or a condition refused. Without the former there was no item; without the latter it has no
/// write id, or none that fits into a header.
///
/// A transaction has one line, `x-atoll-versions`, with these four for each action in order:
/// between slashes, `-` for what is absent, and commas between the actions.
public enum VersionFields {
    /// Longer write ids are left out.
    private static let writeBytesMax = 256
    /// The line of a transaction that would be longer has no write ids: 100 actions then take 6 KB
    /// of the 16 that a head may have.
    private static let lineBytesMax = 14 * 1_024

    /// The lines, each behind its CR LF; empty without a note.
    public static func lines(of note: VersionNote?) -> [UInt8] {
        guard let note else { return [] }
        var out: [UInt8] = []
        out.reserveCapacity(160)
        self.append("\r\nx-atoll-stamp: ", note.stamp, to: &out)
        self.append("\r\nx-atoll-write: ", note.write, to: &out)
        self.append("\r\nx-atoll-previous-stamp: ", note.previousStamp, to: &out)
        self.append("\r\nx-atoll-previous-write: ", note.previousWrite, to: &out)
        return out
    }

    /// The lines of an answer; transactions carry their notes themselves.
    public static func lines(of response: OperationResponse, _ note: VersionNote?) -> [UInt8] {
        if case .transactGetItems(let answer) = response { return self.line(of: answer.notes) }
        if case .transactWriteItems(let answer) = response { return self.line(of: answer.notes) }
        return self.lines(of: note)
    }

    public static func lines(of error: ServiceError) -> [UInt8] {
        let notes = error.reasons.map(\.note)
        return notes.contains { $0 != nil } ? self.line(of: notes) : self.lines(of: error.note)
    }

    private static func append(_ name: String, _ stamp: Stamp?, to out: inout [UInt8]) {
        guard let stamp else { return }
        out.append(contentsOf: name.utf8)
        out.append(contentsOf: "\(stamp.time).\(stamp.region.rank)".utf8)
    }

    /// What a client stored under `w` must not end the line.
    private static func append(_ name: String, _ write: [UInt8]?, to out: inout [UInt8]) {
        guard let write, !write.isEmpty, write.count <= Self.writeBytesMax,
            write.allSatisfy(Self.isVisible)
        else { return }
        out.append(contentsOf: name.utf8)
        out.append(contentsOf: write)
    }

    private static func isVisible(_ byte: UInt8) -> Bool { byte > 0x20 && byte < 0x7F }
}

// MARK: Transactions

extension VersionFields {
    private static let absent = UInt8(ascii: "-")
    private static let slash = UInt8(ascii: "/")
    private static let comma = UInt8(ascii: ",")
    private static let percent = UInt8(ascii: "%")

    private static func line(of notes: [VersionNote?]) -> [UInt8] {
        guard !notes.isEmpty else { return [] }
        let line = self.line(of: notes, hasWrites: true)
        return line.count <= self.lineBytesMax ? line : self.line(of: notes, hasWrites: false)
    }

    private static func line(of notes: [VersionNote?], hasWrites: Bool) -> [UInt8] {
        var out = Array("\r\nx-atoll-versions: ".utf8)
        for (index, note) in notes.enumerated() {
            if index > 0 { out.append(self.comma) }
            self.append(note?.stamp, to: &out)
            out.append(self.slash)
            self.append(hasWrites ? note?.write : nil, to: &out)
            out.append(self.slash)
            self.append(note?.previousStamp, to: &out)
            out.append(self.slash)
            self.append(hasWrites ? note?.previousWrite : nil, to: &out)
        }
        return out
    }

    private static func append(_ stamp: Stamp?, to out: inout [UInt8]) {
        if stamp == nil { out.append(self.absent) }
        self.append("", stamp, to: &out)
    }

    private static func append(_ write: [UInt8]?, to out: inout [UInt8]) {
        guard let write, !write.isEmpty, write.count <= self.writeBytesMax else {
            out.append(self.absent)
            return
        }
        let digits = Array("0123456789ABCDEF".utf8)
        var marks = [self.comma, self.slash, self.percent]
        if write.count == 1 { marks.append(self.absent) }
        for byte in write {
            if self.isVisible(byte), !marks.contains(byte) {
                out.append(byte)
            } else {
                out += [self.percent, digits[Int(byte >> 4)], digits[Int(byte & 15)]]
            }
        }
    }

    /// Reads the value of `x-atoll-versions`; nil when it is none.
    public static func entries(in value: ArraySlice<UInt8>) -> [VersionEntry]? {
        var entries: [VersionEntry] = []
        for text in value.split(separator: self.comma, omittingEmptySubsequences: false) {
            let parts = text.split(separator: self.slash, omittingEmptySubsequences: false)
                .compactMap(self.unescaped)
            guard parts.count == 4 else { return nil }
            entries.append(
                VersionEntry(
                    stamp: parts[0],
                    write: parts[1],
                    previousStamp: parts[2],
                    previousWrite: parts[3]
                )
            )
        }
        return entries
    }

    private static func unescaped(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        if text.elementsEqual([self.absent]) { return [] }
        var bytes: [UInt8] = []
        var rest = text
        while let byte = rest.popFirst() {
            guard byte == self.percent else {
                bytes.append(byte)
                continue
            }
            guard let high = rest.popFirst().flatMap(HexDigit.value),
                let low = rest.popFirst().flatMap(HexDigit.value)
            else { return nil }
            bytes.append(UInt8(high << 4 | low))
        }
        return bytes.isEmpty ? nil : bytes
    }
}

/// What `x-atoll-versions` tells of one action, as the lines of a single item have it; empty where
/// nothing is told.
public struct VersionEntry: Equatable, Sendable {
    public var stamp: [UInt8]
    public var write: [UInt8]
    public var previousStamp: [UInt8]
    public var previousWrite: [UInt8]

    public init(
        stamp: [UInt8] = [],
        write: [UInt8] = [],
        previousStamp: [UInt8] = [],
        previousWrite: [UInt8] = []
    ) {
        self.stamp = stamp
        self.write = write
        self.previousStamp = previousStamp
        self.previousWrite = previousWrite
    }

    /// What the lines of an answer on a single item tell.
    public init(_ response: HTTPResponse, _ bytes: [UInt8]) {
        self.init(
            stamp: Array(bytes[response.stamp]),
            write: Array(bytes[response.write]),
            previousStamp: Array(bytes[response.previousStamp]),
            previousWrite: Array(bytes[response.previousWrite])
        )
    }
}
