/// A metric with its scope: a region, a route, a kind of request or a percentile.
public struct MetricSelector: Equatable, Sendable {
    public var metric: ExperimentMetric
    public var unit: ExperimentMetric.Unit
    /// The region, or nil for the worst region or all together.
    public var region: String?
    /// The destination region, for ``ExperimentMetric/lag``.
    public var destination: String?
    public var kind: RequestKind?
    /// In thousandths: 990 for p99, 1000 for the greatest.
    public var percentile: Int
    /// Whether downtime or degraded time takes the requests to all regions together.
    public var isOverall: Bool
    /// The alarm's name, for ``ExperimentMetric/alarm``.
    public var alarm: String?
    /// The table whose requests count, or nil for all tables.
    public var table: String?
    /// The start of the keys whose losses count.
    public var keyPrefix: String?
    /// The starts of the keys whose losses do not count.
    public var excludedPrefixes: [String] = []
    /// Whether only the probe's calls count, whatever the DynamoDB requests show.
    public var isProbeOnly = false
    /// Whether only the router's calls count.
    public var isRouterOnly = false
    /// With ``isRouterOnly``, the calls that count, such as `POST /orders`.
    public var route: String?
    /// The service whose DynamoDB requests count, or the outside service whose calls count.
    public var service: String?

    public init(
        _ metric: ExperimentMetric,
        unit: ExperimentMetric.Unit? = nil,
        region: String? = nil,
        destination: String? = nil,
        kind: RequestKind? = nil,
        percentile: Int = 990,
        isOverall: Bool = false
    ) {
        self.metric = metric
        self.unit = unit ?? metric.units[0]
        self.region = region
        self.destination = destination
        self.kind = kind
        self.percentile = percentile
        self.isOverall = isOverall
    }
}
