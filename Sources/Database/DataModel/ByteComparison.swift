/// The order of two values.
public enum ScalarComparisonResult: Sendable {
    case less
    case equal
    case greater
}

/// Compares byte strings as `memcmp` does: unsigned, a prefix before its extensions.
///
/// DynamoDB orders strings by their UTF-8 bytes, not by Unicode collation, and so do the storage
/// keys. The core may not import a C library, so this compares eight bytes a step itself.
public enum ByteComparison {
    public static func compare(
        _ lhs: UnsafeRawBufferPointer,
        _ rhs: UnsafeRawBufferPointer
    ) -> ScalarComparisonResult {
        let shared = min(lhs.count, rhs.count)
        var offset = 0
        while offset + 8 <= shared {
            let left = lhs.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            let right = rhs.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            if left != right { return left.bigEndian < right.bigEndian ? .less : .greater }
            offset += 8
        }
        while offset < shared {
            if lhs[offset] != rhs[offset] { return lhs[offset] < rhs[offset] ? .less : .greater }
            offset += 1
        }
        if lhs.count == rhs.count { return .equal }
        return lhs.count < rhs.count ? .less : .greater
    }

    public static func compare(_ lhs: [UInt8], _ rhs: [UInt8]) -> ScalarComparisonResult {
        lhs.withUnsafeBytes { left in rhs.withUnsafeBytes { self.compare(left, $0) } }
    }

    public static func areEqual(
        _ lhs: UnsafeRawBufferPointer,
        _ rhs: UnsafeRawBufferPointer
    ) -> Bool {
        lhs.count == rhs.count && self.compare(lhs, rhs) == .equal
    }

    public static func isLess(_ lhs: [UInt8], _ rhs: [UInt8]) -> Bool {
        self.compare(lhs, rhs) == .less
    }

    /// The first byte string after all that begin with `prefix`, or nil when there is none.
    public static func successor(ofPrefix prefix: [UInt8]) -> [UInt8]? {
        var result = prefix
        while let last = result.popLast() {
            if last < 0xFF {
                result.append(last + 1)
                return result
            }
        }
        return nil
    }

    /// Whether `part` occurs in `whole`; an empty part always does.
    public static func contains(
        _ whole: UnsafeRawBufferPointer,
        subsequence part: UnsafeRawBufferPointer
    ) -> Bool {
        guard let first = part.first else { return true }
        // Most windows differ at once. Where many begin alike, comparing each would take the
        // product of both lengths: minutes for one request.
        var budget = 4 * whole.count
        var offset = 0
        while offset + part.count <= whole.count {
            if whole[offset] == first {
                guard budget > 0 else {
                    let rest = UnsafeRawBufferPointer(rebasing: whole[offset...])
                    return self.containsByKMP(rest, subsequence: part)
                }
                let shared = self.commonPrefixLength(of: whole, from: offset, and: part)
                if shared == part.count { return true }
                budget -= shared
            }
            offset += 1
        }
        return false
    }

    /// Returns how many leading bytes of `part` match at an offset with room for all of it.
    private static func commonPrefixLength(
        of rest: UnsafeRawBufferPointer,
        from start: Int,
        and part: UnsafeRawBufferPointer
    ) -> Int {
        var count = 0
        while count + 8 <= part.count {
            let left = rest.loadUnaligned(fromByteOffset: start + count, as: UInt64.self)
            let right = part.loadUnaligned(fromByteOffset: count, as: UInt64.self)
            if left != right { return count + (left ^ right).trailingZeroBitCount / 8 }
            count += 8
        }
        while count < part.count, rest[start + count] == part[count] { count += 1 }
        return count
    }

    /// Looks at each byte of `whole` about twice, however often `part` nearly occurs (Knuth,
    /// Morris, Pratt 1977).
    private static func containsByKMP(
        _ whole: UnsafeRawBufferPointer,
        subsequence part: UnsafeRawBufferPointer
    ) -> Bool {
        // For each prefix length of `part`, the longest proper prefix that is also its suffix.
        var borders = [Int32](repeating: 0, count: part.count + 1)
        var border = 0
        for index in 1..<part.count {
            while border > 0, part[index] != part[border] { border = Int(borders[border]) }
            if part[index] == part[border] { border += 1 }
            borders[index + 1] = Int32(border)
        }
        var matched = 0
        for byte in whole {
            while matched > 0, byte != part[matched] { matched = Int(borders[matched]) }
            if byte == part[matched] { matched += 1 }
            if matched == part.count { return true }
        }
        return false
    }

    /// Whether `whole` begins with `prefix`.
    public static func hasPrefix(
        _ whole: UnsafeRawBufferPointer,
        _ prefix: UnsafeRawBufferPointer
    ) -> Bool {
        guard prefix.count <= whole.count else { return false }
        return self.areEqual(UnsafeRawBufferPointer(rebasing: whole[0..<prefix.count]), prefix)
    }
}
