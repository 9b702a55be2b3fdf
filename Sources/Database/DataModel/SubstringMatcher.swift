/// Finds which of many byte strings occur in a text, in one pass over it (Aho and Corasick 1975).
///
/// The states are the patterns' prefixes in breadth-first order, so the children of a state are
/// adjacent and sorted. State 0 is the empty prefix.
struct SubstringMatcher {
    /// The last byte of each state's prefix.
    private var labels: [UInt8] = [0]
    /// The children of state `s` are `firstChildren[s]..<firstChildren[s + 1]`.
    private var firstChildren: [Int32] = []
    /// For each state, the state of the longest proper suffix of its prefix.
    private var fallbacks: [Int32] = [0]
    /// The state of each whole pattern.
    private var finalStates: [Int]

    init(_ patterns: [UnsafeRawBufferPointer]) {
        self.finalStates = Array(repeating: 0, count: patterns.count)
        let order = patterns.indices.sorted {
            ByteComparison.compare(patterns[$0], patterns[$1]) == .less
        }
        // For each state of one depth, the part of `order` that begins with its prefix.
        var level = [order.indices]
        var nextLevel: [Range<Int>] = []
        var depth = 0
        while !level.isEmpty {
            for group in level {
                let state = self.firstChildren.count
                self.firstChildren.append(Int32(self.labels.count))
                var start = group.lowerBound
                while start < group.upperBound, patterns[order[start]].count == depth {
                    self.finalStates[order[start]] = state
                    start += 1
                }
                while start < group.upperBound {
                    let byte = patterns[order[start]][depth]
                    var end = start + 1
                    while end < group.upperBound, patterns[order[end]][depth] == byte { end += 1 }
                    self.addChild(of: state, for: byte)
                    nextLevel.append(start..<end)
                    start = end
                }
            }
            swap(&level, &nextLevel)
            nextLevel.removeAll(keepingCapacity: true)
            depth += 1
        }
        self.firstChildren.append(Int32(self.labels.count))
    }

    /// Returns whether each pattern occurs in `text`.
    func findPatterns(in text: UnsafeRawBufferPointer) -> [Bool] {
        var occurs = [Bool](repeating: false, count: self.labels.count)
        occurs[0] = true
        var state = 0
        for byte in text {
            state = self.advance(from: state, by: byte)
            occurs[state] = true
        }
        // Where a prefix occurs, so do its suffixes, whose states come earlier.
        for state in occurs.indices.reversed() where occurs[state] {
            occurs[Int(self.fallbacks[state])] = true
        }
        return self.finalStates.map { occurs[$0] }
    }

    /// The parent's fallback is shallower than the parent, so all its children exist already.
    private mutating func addChild(of parent: Int, for byte: UInt8) {
        let fallback = parent == 0 ? 0 : self.advance(from: Int(self.fallbacks[parent]), by: byte)
        self.labels.append(byte)
        self.fallbacks.append(Int32(fallback))
    }

    @inline(__always)
    private func advance(from start: Int, by byte: UInt8) -> Int {
        var state = start
        while true {
            var (low, high) = (Int(self.firstChildren[state]), Int(self.firstChildren[state + 1]))
            while low < high {
                let middle = (low + high) >> 1
                if self.labels[middle] == byte { return middle }
                if self.labels[middle] < byte { low = middle + 1 } else { high = middle }
            }
            if state == 0 { return 0 }
            state = Int(self.fallbacks[state])
        }
    }
}
