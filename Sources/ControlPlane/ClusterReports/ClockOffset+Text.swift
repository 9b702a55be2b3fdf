import CommandKit
public import ControlAPI

extension ClockOffset {
    /// Reads the members `clockOffsetNs` and `clockErrorNs` of a response.
    public init?(_ offset: Int64?, _ error: UInt64?) {
        guard let offset, let error else { return nil }
        self.init(offset, error: error)
    }

    /// `+3000.2 ms ± 0.2 ms`; what rounding loses is within the error.
    public var text: String {
        let error = min(self.error, .max / 2) + 100_000
        return (self.nanoseconds < 0 ? "-" : "+")
            + "\(DisplayFormat.milliseconds(self.nanoseconds.magnitude)) "
            + "± \(DisplayFormat.milliseconds(error))"
    }
}
