/// How far something has come with each stretch of keys: a step function that only rises.
///
/// Where a sender and its receivers cut the keys differently, the sender is as far as the lowest
/// step over its own keys.
public struct KeyLevels: Equatable, Sendable {
    /// Holds until the next one begins.
    private struct Step: Equatable, Sendable {
        var start: KeyBoundary
        var level: UInt64
    }

    /// Ascending; before the first one the level is zero, and neighbours differ.
    private var steps: [Step] = []

    /// Zero everywhere.
    public init() {}

    /// One over these ranges.
    public init(covering ranges: some Sequence<KeyRange>) {
        for range in ranges { self.raise(range, to: 1) }
    }

    public var highest: UInt64 { self.steps.reduce(0) { max($0, $1.level) } }

    public func level(at key: [UInt8]) -> UInt64 {
        self.steps.last { !$0.start.isAbove(key) }?.level ?? 0
    }

    public func lowest(in range: KeyRange) -> UInt64 {
        self.steps.reduce(self.level(behind: range.start)) { lowest, step in
            range.contains(step.start) ? min(lowest, step.level) : lowest
        }
    }

    /// Whether no key of a range is left at zero.
    public func covers(_ range: KeyRange) -> Bool { self.lowest(in: range) > 0 }

    /// Lifts what is lower in a range.
    public mutating func raise(_ range: KeyRange, to level: UInt64) {
        self.cut(at: range.start)
        if let end = range.end { self.cut(at: end) }
        var raised: [Step] = []
        for var step in self.steps {
            if range.contains(step.start) { step.level = max(step.level, level) }
            if step.level != raised.last?.level ?? 0 { raised.append(step) }
        }
        self.steps = raised
    }

    /// Lifts what is lower than there.
    public mutating func raise(to other: KeyLevels) {
        for (place, step) in other.steps.enumerated() {
            let end = place + 1 < other.steps.count ? other.steps[place + 1].start : nil
            if let range = KeyRange(start: step.start, end: end) {
                self.raise(range, to: step.level)
            }
        }
    }

    private func level(behind boundary: KeyBoundary) -> UInt64 {
        self.steps.last { $0.start <= boundary }?.level ?? 0
    }

    private mutating func cut(at boundary: KeyBoundary) {
        let place = self.steps.firstIndex { $0.start >= boundary } ?? self.steps.endIndex
        guard place == self.steps.endIndex || self.steps[place].start != boundary else { return }
        self.steps.insert(Step(start: boundary, level: self.level(behind: boundary)), at: place)
    }

    public func encode(into writer: inout ByteWriter) {
        writer.varint(UInt64(self.steps.count))
        for step in self.steps {
            step.start.encode(into: &writer)
            writer.varint(step.level)
        }
    }

    public init(from reader: inout ByteReader) throws(DecodingError) {
        for _ in 0..<(try reader.count()) {
            let step = Step(start: try KeyBoundary(from: &reader), level: try reader.varint())
            if let last = self.steps.last, last.start >= step.start {
                throw DecodingError(offset: reader.offset)
            }
            self.steps.append(step)
        }
    }
}
