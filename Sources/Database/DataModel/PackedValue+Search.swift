extension PackedValue {
    /// How many times slower a ``SubstringMatcher`` is per byte than a search for one substring.
    private static let matcherSlowdown = 4

    /// Returns ``contains(_:)`` for each of `parts`, in one pass over this value.
    public func containsEach(of parts: [PackedValue]) -> [Bool] {
        // The parts that can match, with the bytes to search for, one after the other.
        var candidates: [(position: Int, range: Range<Int>)] = []
        var wanted: [UInt8] = []
        for (position, part) in parts.enumerated() {
            guard let range = self.searchedRange(of: part), range.count <= self.range.count else {
                continue
            }
            candidates.append((position, wanted.count..<wanted.count + range.count))
            wanted += part.bytes[range]
        }
        let matches = wanted.withUnsafeBytes { wanted in
            let patterns = candidates.map { UnsafeRawBufferPointer(rebasing: wanted[$0.range]) }
            return self.type == .string || self.type == .binary
                ? self.findSubstrings(patterns) : self.findMembers(patterns)
        }
        var results = [Bool](repeating: false, count: parts.count)
        for (candidate, isMatch) in zip(candidates, matches) {
            results[candidate.position] = isMatch
        }
        return results
    }

    /// Returns the bytes of `part` that this value would hold, or nil if its type cannot.
    private func searchedRange(of part: PackedValue) -> Range<Int>? {
        switch self.type {
        case .string, .binary: self.type == part.type ? part.payload : nil
        case .stringSet, .numberSet, .binarySet:
            self.type.memberType == part.type ? part.payload : nil
        case .list: part.range
        case .null, .bool, .number, .map: nil
        }
    }

    private func findSubstrings(_ patterns: [UnsafeRawBufferPointer]) -> [Bool] {
        self.bytes.withUnsafeBytes { buffer in
            let text = UnsafeRawBufferPointer(rebasing: buffer[self.payload])
            let matchedBytes = patterns.reduce(text.count) { $0 + $1.count }
            guard patterns.count * text.count > Self.matcherSlowdown * matchedBytes else {
                return patterns.map { ByteComparison.contains(text, subsequence: $0) }
            }
            return SubstringMatcher(patterns).findPatterns(in: text)
        }
    }

    /// Looks up each element of a list, or each member of a set, among the sorted patterns.
    private func findMembers(_ patterns: [UnsafeRawBufferPointer]) -> [Bool] {
        guard !patterns.isEmpty else { return [] }
        let sorted = patterns.sorted { ByteComparison.compare($0, $1) == .less }
        // Equal patterns all get the position that the search reaches first.
        func position(of member: UnsafeRawBufferPointer) -> Int? {
            var (low, high) = (0, sorted.count)
            while low < high {
                let middle = (low + high) >> 1
                switch ByteComparison.compare(sorted[middle], member) {
                case .less: low = middle + 1
                case .equal: return middle
                case .greater: high = middle
                }
            }
            return nil
        }
        var occurs = [Bool](repeating: false, count: sorted.count)
        let isList = self.type == .list
        self.bytes.withUnsafeBytes { buffer in
            var cursor = PackedValueCursor(buffer, at: self.contentStart)
            for _ in 0..<self.count {
                let member = isList ? cursor.readValueRange() : cursor.readSizedRange()
                if let found = position(of: cursor.slice(member)) { occurs[found] = true }
            }
        }
        return patterns.map { position(of: $0).map { occurs[$0] } ?? false }
    }
}
