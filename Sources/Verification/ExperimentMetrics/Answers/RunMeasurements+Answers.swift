/// The counts of wrong and stale answers to journeys.
extension RunMeasurements {
    var playsJourneys: Bool { self.observation.routedCalls?.journeySteps.isEmpty == false }

    func countWrongAnswers() -> MetricReading { .unknown("no journey was played") }

    func countStaleAnswers(_ subject: MetricSelector) -> MetricReading {
        .unknown("no journey was rechecked")
    }
}
