public import ExperimentMetrics

/// The header that gives the router a call's journey and customer; services never see it.
public struct JourneyTag: Sendable {
    public static let header = "x-atoll-journey"

    let step: RoutedCall.JourneyStep
    /// The number of earlier journeys from the same location, which selects the customer.
    let round: Int
    /// Whether no customer would have made the call, which then stands only for itself.
    let isMeasurement: Bool

    public init(_ step: RoutedCall.JourneyStep, round: Int, isMeasurement: Bool) {
        self.step = step
        self.round = round
        self.isMeasurement = isMeasurement
    }

    init?(elements: [String]) {
        let numbers = elements.compactMap { UInt32($0) }.map { Int($0) }
        guard numbers.count == 5 else { return nil }
        self.init(
            .init(journey: numbers[0], step: numbers[1], attempt: numbers[2]),
            round: numbers[3],
            isMeasurement: numbers[4] == 1
        )
    }

    public var value: String {
        "\(self.step.journey), \(self.step.step), \(self.step.attempt), \(self.round), "
            + (self.isMeasurement ? "1" : "0")
    }
}
