import AWSProtocols
import CloudWatchService
import ClusterProcesses
public import CommandKit
public import ControlAPI
import HTTP
import JSON
import Primitives

/// What follows when an alarm changes its state: an event of the cluster, and its actions; and
/// what `atoll alarms` asks.
@MainLoop public final class AlarmDesk {
    private static let shelfName = "alarm-routes"
    /// A hundred alarms that go off together must not push out all other events.
    private static let eventsASecond = 10

    private let context: ServiceContext
    private let monitoring: MonitoringHost
    private let messenger: AlarmMessenger
    private var routes: AlarmRoutes
    private var posted = 0
    private var events = (second: 0, count: 0)

    init(_ context: ServiceContext, _ monitoring: MonitoringHost) {
        self.context = context
        self.monitoring = monitoring
        self.messenger = AlarmMessenger(context.loop)
        self.routes = AlarmRoutes(context.shelf.load(Self.shelfName) ?? [:])
        monitoring.onChange { [unowned self] in self.follow($1, in: $0) }
    }

    /// Auto scaling looks at its alarms by itself, and tells what it does.
    private static func isOfScaling(_ action: String) -> Bool {
        action.split(separator: ":").dropFirst(2).first == "autoscaling"
    }

    private func follow(_ change: AlarmChange, in region: String) {
        guard let alarm = self.monitoring[region].alarm(named: change.name) else { return }
        let actions = alarm.definition.alarmActions
        if actions.isEmpty || !actions.allSatisfy(Self.isOfScaling) {
            self.tell(
                "alarm \(change.name) in \(region) is \(change.to.rawValue): \(change.reason)"
            )
        }
        for action in change.actions where !Self.isOfScaling(action) {
            let done: (String?) -> Void = { [unowned self] failure in
                let now = self.context.now
                self.monitoring[region].noteAction(
                    action,
                    of: change.name,
                    failure: failure,
                    at: now
                )
            }
            guard let address = self.address(of: action) else {
                done("the action has no route; see atoll alarm route --help")
                continue
            }
            self.posted += 1
            let id = "\(change.at.nanoseconds)-\(self.posted)"
            let message = alarm.notification(of: change, in: region, topic: action, id: id)
            self.messenger.post(message, to: address) { [unowned self] failure in
                done(failure)
                if let failure {
                    self.tell(
                        "could not deliver the notification for alarm \(change.name): \(failure)"
                    )
                }
            }
        }
    }

    /// Where other machines may put alarms, those must not choose what is called on this one.
    private func address(of action: String) -> LocalAddress? {
        (self.context.isOpenToOthers ? nil : LocalAddress(action))
            ?? self.routes.address(of: action)
    }

    private func tell(_ text: String) {
        let second = self.context.now.epochSecond
        self.events = (second, second == self.events.second ? self.events.count + 1 : 0)
        guard self.events.count <= Self.eventsASecond else { return }
        let isLast = self.events.count == Self.eventsASecond
        self.context.note(isLast ? "more alarms have changed: atoll alarms" : text)
    }

    // MARK: The control API

    /// Returns the alarms of all regions, as `DescribeAlarms` describes them.
    public func list() -> AlarmList {
        let alarms = self.context.regions().flatMap { region in
            self.monitoring[region].alarms.map { alarm in
                var json = alarm.json
                let definition = alarm.definition
                json["Region"] = .string(region)
                json["Latest"] = alarm.recent.last.map { .real($0.value) } ?? .null
                json["WithoutData"] = .string(definition.treatment.rawValue)
                let actions =
                    definition.alarmActions + definition.okActions
                    + definition.insufficientDataActions
                let unrouted = actions.filter {
                    !Self.isOfScaling($0) && self.address(of: $0) == nil
                }
                json["Unrouted"] = .array(Set(unrouted).sorted().map { .string($0) })
                return json
            }
        }
        return AlarmList {
            $0.now = Double(self.context.now.nanoseconds / 1_000_000) / 1_000
            ($0.alarms, $0.routes) = (alarms, self.routes.texts)
        }
    }

    public func route(_ request: AlarmRouteRequest) throws(APIError) -> AlarmRouteList {
        guard (1...1_024).contains(request.action.utf8.count) else {
            throw APIError(400, "the body must be {\"action\", \"address\"}")
        }
        do throws(ClusterError) {
            try self.routes.set(request.address, for: request.action)
        } catch {
            throw APIError(400, error.message, hint: error.hint)
        }
        self.context.shelf.save(JSONValue(encoding: self.routes.texts), as: Self.shelfName)
        return AlarmRouteList { $0.routes = self.routes.texts }
    }
}
