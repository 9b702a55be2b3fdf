/// Every bound of one region's CloudWatch.
enum MonitoringLimits {
    /// Beyond either, the metrics that were written longest ago are forgotten.
    static let metricsMax = 20_000
    static let storeBytesMax = 128 << 20
    /// Of a metric, so many seconds, minutes and hours that have data are kept.
    static let secondsKept = 900
    static let minutesKept = 1_500
    static let hoursKept = 360
    /// A metric that was not written for so many seconds is forgotten.
    static let retention = 15 * 86_400
    /// Distinct values of a tally; beyond them neighbours are rounded to one.
    static let binsMax = 256

    static let alarmsMax = 5_000
    static let historyItemsMax = 10_000
    static let tagsMax = 50
    /// Periods that an alarm looks back beyond its own, to make up for missing ones.
    static let sparePeriods = 2
    /// A state that was set by hand lasts so many seconds at least.
    static let forcedStateSeconds = 10

    /// Of the account; they fit on one page of a list.
    static let dashboardsMax = 1_000
    static let dashboardBytesMax = 4 << 20

    /// Parentheses and calls within each other, in an expression or a rule.
    static let nestingMax = 32
    /// Datapoints that the queries of one request or alarm may read and work out.
    static let workedDatapointsMax = 1_000_000
    /// So many distinct values of a percentile count as one datapoint of that work.
    static let binsADatapoint = 16
    /// Time series in the answer to one request.
    static let resultsMax = 5_000
}
