/// The service's quotas for a region, and the bounds of what is kept.
enum Quotas {
    static let templatesMax = 500
    static let actionsMax = 20
    /// Actions that wait for no other.
    static let parallelActionsMax = 10
    static let stopConditionsMax = 5
    static let activeExperimentsMax = 5
    /// Of a target; also the alarms of an assertion.
    static let arnsMax = 5
    static let tagsMax = 50
    static let minutes: ClosedRange<UInt64> = 1...720
    static let pageMax = 100

    /// Of a template's text; ours.
    static let templateBytesMax = 64 << 10
    /// The service keeps experiments for 120 days; here the oldest that has ended makes room.
    static let experimentsKeptMax = 200
}
