import CommandKit
public import ControlAPI
public import JSON

extension ClockOffset {
    public init?(in json: JSONValue) {
        guard let offset = json["clockOffsetNs"]?.int, let error = json["clockErrorNs"]?.uint64
        else { return nil }
        self.init(Int64(offset), error: error)
    }

    /// `+3000.2 ms ± 0.2 ms`; what rounding loses is within the error.
    public var text: String {
        let error = min(self.error, .max / 2) + 100_000
        return (self.nanoseconds < 0 ? "-" : "+")
            + "\(Figures.milliseconds(self.nanoseconds.magnitude)) ± \(Figures.milliseconds(error))"
    }
}
