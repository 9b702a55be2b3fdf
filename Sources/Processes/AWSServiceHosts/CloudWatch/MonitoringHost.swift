public import AWSProtocols
import CloudWatchService
import ClusterProcesses
public import CommandKit
import JSON
public import Primitives

/// The CloudWatch of every region: answers its API, evaluates its alarms and keeps their
/// definitions.
@MainLoop public final class MonitoringHost: ServiceHost {
    /// Seconds that samples have to come in, before their period is judged.
    private static let lag = 3
    private static let readings = ["GetMetricStatistics", "GetMetricData", "ListMetrics"]
    private static let dashboardsName = "dashboards"

    public let signingName = "monitoring"
    var insights: InsightRules?
    /// Has all recorded that has happened so far, so that a client reads of what it has just done.
    var catchUp: @MainLoop () async -> Void = {}
    private let context: ServiceContext
    private var watches: [String: CloudWatch] = [:]
    /// The revision of each region's definitions that is on the shelf.
    private var saved: [String: Int] = [:]
    private var dashboards = Dashboards()
    private var listeners: [(String, AlarmChange) -> Void] = []
    private var answered = 0

    init(_ context: ServiceContext) {
        self.context = context
        for input in context.shelf.load(Self.dashboardsName)?.array ?? [] {
            do throws(ServiceFailure) {
                _ = try self.dashboards.perform("PutDashboard", input, at: context.now)
            } catch {
                context.note("could not restore a CloudWatch dashboard: \(error.message)")
            }
        }
    }

    public var metricBytes: Int { self.watches.values.reduce(0) { $0 + $1.metricBytes } }

    subscript(region: String) -> CloudWatch {
        get {
            self.open(region)
            return self.watches[region, default: CloudWatch(region: region)]
        }
        _modify {
            self.open(region)
            yield &self.watches[region, default: CloudWatch(region: region)]
        }
    }

    func onChange(_ listener: @escaping (_ region: String, AlarmChange) -> Void) {
        self.listeners.append(listener)
    }

    public func answer(_ call: ServiceCall) async -> ServiceReply {
        let conversation = Conversation(call, CloudWatch.model)
        self.answered += 1
        let id = "atoll-\(self.answered)"
        do throws(ServiceFailure) {
            guard let input = conversation.input else {
                throw ServiceFailure("SerializationException", "The request cannot be read.")
            }
            if let output = try await self.insights?.answer(
                conversation.operation,
                input,
                call.region
            ) {
                return conversation.reply(output, id: id)
            }
            if let output = try self.performOnDashboards(conversation.operation, input) {
                return conversation.reply(output, id: id)
            }
            if Self.readings.contains(conversation.operation) { await self.catchUp() }
            let now = self.context.now
            let output = try self[call.region].perform(conversation.operation, input, at: now)
            self.follow(self[call.region].takeChanges(), in: call.region)
            return conversation.reply(output, id: id)
        } catch {
            return conversation.reply(error, id: id)
        }
    }

    /// Nil for a call that is not about dashboards.
    private func performOnDashboards(_ operation: String, _ input: JSONValue) throws(ServiceFailure)
        -> JSONValue?
    {
        let revision = self.dashboards.revision
        let output = try self.dashboards.perform(operation, input, at: self.context.now)
        if self.dashboards.revision != revision {
            self.context.shelf.save(self.dashboards.definitions, as: Self.dashboardsName)
        }
        return output
    }

    public func tick(now: WallTime) {
        let regions = self.context.regions()
        for region in self.watches.keys where !regions.contains(region) {
            self.watches[region] = nil
        }
        for region in regions {
            self.follow(self[region].advance(to: now, lag: Self.lag), in: region)
        }
    }

    /// Makes a region's CloudWatch, with the alarms that were kept.
    private func open(_ region: String) {
        guard self.watches.index(forKey: region) == nil else { return }
        var watch = CloudWatch(region: region)
        let definitions = self.context.shelf.load("alarms-" + region) ?? []
        for failure in watch.restore(definitions, at: self.context.now) {
            self.context.note("could not restore an alarm in \(region): \(failure)")
        }
        self.saved[region] = watch.revision
        self.watches[region] = watch
    }

    /// Saves the alarms of a region, if their definitions have changed.
    public func save(_ region: String) {
        if self.saved[region] != self[region].revision {
            self.saved[region] = self[region].revision
            self.context.shelf.save(self[region].definitions, as: "alarms-" + region)
        }
    }

    /// Saves what was defined, and tells what has changed.
    private func follow(_ changes: [AlarmChange], in region: String) {
        self.save(region)
        for change in changes {
            for listener in self.listeners { listener(region, change) }
        }
    }
}
