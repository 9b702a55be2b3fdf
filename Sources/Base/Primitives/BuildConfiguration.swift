/// Describes how this binary was compiled, for reports and benchmarks.
public enum BuildConfiguration {
    /// False for `scripts/build --quick` and for debug builds, which run many times slower.
    ///
    /// It must be compiled here, because the optimized build leaves its callers unoptimized.
    @inline(never) public static var isOptimized: Bool {
        var hasAssertions = false
        // The compiler evaluates assertions only without optimization.
        assert(
            {
                hasAssertions = true
                return true
            }()
        )
        return !hasAssertions
    }
}
