import CommandKit
import HTTP
import JSON

/// Maps alarm actions, such as SNS topics, to local addresses, so that alarm definitions need no
/// changes.
struct AlarmRoutes: Sendable {
    static let countMax = 100

    /// Addresses keyed by an ARN, by its last component, or by `*` for all other actions.
    private var addresses: [String: LocalhostURL] = [:]

    init(_ json: JSONValue) {
        for member in json.members ?? [] {
            self.addresses[member.name] = member.value.string.flatMap(LocalhostURL.init)
        }
    }

    var addressStrings: [String: String] { self.addresses.mapValues(\.text) }

    func address(forAction action: String) -> LocalhostURL? {
        let name = action.split(separator: ":").last.map(String.init) ?? action
        return self.addresses[action] ?? self.addresses[name] ?? self.addresses["*"]
    }

    /// Sets the address for an action, or removes the route if `text` is nil.
    mutating func setAddress(_ text: String?, forAction action: String) throws(ClusterError) {
        guard let text else {
            guard self.addresses.removeValue(forKey: action) == nil else { return }
            throw ClusterError(
                "there is no route for \(action)",
                hint: "List the routes: atoll alarms"
            )
        }
        guard let address = LocalhostURL(text) else {
            let hint = "Use \(LocalhostURL.form)."
            throw ClusterError("\(text) is not an address on this machine", hint: hint)
        }
        guard self.addresses[action] != nil || self.addresses.count < Self.countMax else {
            throw ClusterError(
                "the limit of \(Self.countMax) routes is reached",
                hint: "A route for '*' matches every action that has no route of its own."
            )
        }
        self.addresses[action] = address
    }
}
