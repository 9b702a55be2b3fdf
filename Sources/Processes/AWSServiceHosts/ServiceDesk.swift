public import AWSProtocols
import ClusterProcesses
public import CommandKit
public import ControlServer
import EventLoop
public import Primitives

/// Answers for one service beside DynamoDB, or for DynamoDB's backups, in all regions.
@MainLoop public protocol ServiceHost: AnyObject {
    /// As the scope of a signature names the service.
    var signingName: String { get }

    /// The call's region is one of the cluster's.
    func answer(_ call: ServiceCall) async -> ServiceReply

    /// Once a second while the cluster is ready; what has to wait is started beside it.
    func tick(now: WallTime)
}

/// What hosts have of the cluster.
@MainLoop struct ServiceContext {
    let loop: EventLoop
    let shelf: ServiceShelf
    /// The names of the regions that are there now.
    let regions: () -> [String]
    /// Tells one of the cluster's events, as one plain line: clients choose some of its words.
    let note: (String) -> Void
    /// Whether clients may come from other machines.
    var isOpenToOthers = false

    var now: WallTime { WallTime(nanoseconds: TimeText.now) }
}

/// Hands the calls that the gateway passes on to the hosts of their services, and lets time pass
/// for them.
@MainLoop public final class ServiceDesk {
    /// Where the gateway asks; the query tells what the client sent.
    public static let path = "/v1/service"
    private static let interval: UInt64 = 1_000_000_000

    let context: ServiceContext
    public let monitoring: MonitoringHost
    public let alarms: AlarmDesk
    public let backups: BackupHost
    public let dax: DaxHost
    private var hosts: [any ServiceHost]

    init(_ context: ServiceContext, _ backups: BackupHost, _ dax: DaxHost) {
        self.context = context
        self.monitoring = MonitoringHost(context)
        self.alarms = AlarmDesk(context, self.monitoring)
        self.backups = backups
        self.dax = dax
        self.hosts = [self.monitoring, backups, dax]
    }

    public var keys: KeyHost? { self.hosts.lazy.compactMap { $0 as? KeyHost }.first }

    public func add(_ host: any ServiceHost) { self.hosts.append(host) }

    /// Ticks the hosts, in the order in which they were added, until the cluster stops.
    public func run(until isStopping: @escaping () -> Bool) {
        self.context.loop.timer(afterNanoseconds: Self.interval, everyNanoseconds: Self.interval) {
            guard !isStopping() else { return }
            let now = self.context.now
            for host in self.hosts { host.tick(now: now) }
        }
    }

    public func answer(_ request: ControlRequest) async -> ServiceReply {
        func part(_ name: String) -> String { request.value(name) ?? "" }
        let call = ServiceCall(
            region: part("region"),
            method: part("method"),
            path: part("path"),
            query: ServiceCall.Parameter.list(ArraySlice(part("query").utf8)),
            target: part("target"),
            body: request.body
        )
        let service = part("service")
        guard let host = self.hosts.first(where: { $0.signingName == service }),
            self.context.regions().contains(call.region)
        else {
            let message = "There is no \(service) in \(call.region)."
            return ServiceReply(ServiceFailure("UnknownOperationException", message), .json10)
        }
        return await host.answer(call)
    }
}
