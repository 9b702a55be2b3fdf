public import ControlAPI

/// Why a fault was not injected or not healed.
public struct FaultError: Error, Equatable, Sendable {
    public var message: String
    public var hint: String
    public var measurements: [FaultEffectMeasurement]

    public init(_ message: String, hint: String = "", measurements: [FaultEffectMeasurement] = []) {
        self.message = message
        self.hint = hint
        self.measurements = measurements
    }
}
