extension Range<Int> {
    /// Returns the first index at which a monotonic predicate holds, or the upper bound.
    @inlinable @inline(__always)
    public func binarySearchFirst(_ holds: (Int) -> Bool) -> Int {
        var (low, high) = (self.lowerBound, self.upperBound)
        while low < high {
            let middle = (low + high) / 2
            if holds(middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
