/// The result of `--headroom`: the highest rate of production at which the experiment passes.
public struct Headroom: ReportPart {
    public var production = 0
    /// Nil if no rate passed.
    public var limit: Int?
    /// The lowest rate that did not pass; nil if the scale allows no higher one.
    public var failsAt: Int?
    /// The resource that is exhausted at that rate, if one is.
    public var bottleneck: String?
    /// What the application survives, such as `the loss of us-east-1`.
    public var event = ""
    /// The verdict at production's rate.
    public var verdict = RunVerdict.inconclusive

    public init() {}

    /// The answer, with its final period.
    public var sentence: String {
        let rate = { (value: Int) in LoadText.rate(Double(value)) }
        let production = "production is \(rate(self.production))"
        guard let limit = self.limit else {
            return self.failsAt.map {
                "Does not survive \(self.event), even at \(rate($0)); \(production)."
            } ?? "No run has finished."
        }
        guard self.failsAt != nil else {
            return "Survives \(self.event) up to at least \(rate(limit)); \(production)."
        }
        return "Survives \(self.event) up to \(rate(limit)); \(production)"
            + (self.bottleneck.map { "; \($0) is the limit." } ?? ".")
    }
}
