extension Range<Int> {
    /// The first place at which a condition holds that also holds at all later ones; else the end.
    @inlinable @inline(__always)
    public func bisect(_ holds: (Int) -> Bool) -> Int {
        var (low, high) = (self.lowerBound, self.upperBound)
        while low < high {
            let middle = (low + high) / 2
            if holds(middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
