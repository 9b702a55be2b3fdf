import AWSProtocols
import ClusterProcesses
import CommandKit
import DNSFailover
import JSON
import Primitives

/// The routing controls as the data plane of Application Recovery Controller offers them.
///
/// There is one control panel, with a control for each region and one safety rule.
@MainLoop final class RecoveryClusterHost: ServiceHost {
    private struct Input: ServiceInput {
        let json: JSONValue

        func rejection(of name: String, _ flaw: InputViolation) -> ServiceFailure {
            .invalid("\(name) is missing or not valid.")
        }
    }

    private static let panel =
        "arn:aws:route53-recovery-control::\(OwnAccount.id):controlpanel/atoll"
    private static let rule = panel + "/safetyrule/at-least-one-on"
    private static func arn(_ region: String) -> String { self.panel + "/routingcontrol/" + region }

    let signingName = "route53-recovery-cluster"
    private let controller: RoutingController

    init(_ controller: RoutingController) { self.controller = controller }

    func tick(now: WallTime) {}

    func respond(to call: ServiceCall) async -> ServiceReply {
        do throws(ServiceFailure) {
            guard let json = call.json else {
                throw .invalid("The request body is not a JSON object.")
            }
            return ServiceReply(try await self.perform(call.operation, Input(json: json)), .json10)
        } catch {
            return ServiceReply(error, .json10)
        }
    }

    private func perform(_ operation: String, _ input: Input) async throws(ServiceFailure)
        -> JSONValue
    {
        switch operation {
        case "ListRoutingControls": return try self.list(input)
        case "GetRoutingControlState": return self.describe(try self.region(input))
        case "UpdateRoutingControlState": return try await self.update([input], input)
        case "UpdateRoutingControlStates":
            let name = "UpdateRoutingControlStateEntries"
            let entries = try input.require(name, input[name]?.array)
            return try await self.update(entries.map { Input(json: $0) }, input)
        default: throw ServiceFailure("UnknownOperationException", "There is no \(operation).")
        }
    }

    private func list(_ input: Input) throws(ServiceFailure) -> JSONValue {
        if let panel = try input.text("ControlPanelArn", 1...255), panel != Self.panel {
            throw Self.notFound(panel)
        }
        let size = try input.value("MaxResults") { $0.int.flatMap { $0 > 0 ? $0 : nil } }
        let token = try input.text("NextToken", 1...8_096)
        let regions = self.controller.regions.sorted()
        guard let page = ServicePage(of: regions, after: token, size: size ?? 100, key: { $0 })
        else { throw .invalid("NextToken is not valid.") }
        let panel: JSONValue = [
            "ControlPanelArn": .string(Self.panel), "ControlPanelName": "atoll",
            "Owner": .string(OwnAccount.id),
        ]
        return page.json("RoutingControls") { self.describe($0).adding(panel) }
    }

    private func describe(_ region: String) -> JSONValue {
        [
            "RoutingControlArn": .string(Self.arn(region)), "RoutingControlName": .string(region),
            "RoutingControlState": self.controller.controls.isOn(region) ? "On" : "Off",
        ]
    }

    private func update(_ entries: [Input], _ input: Input) async throws(ServiceFailure)
        -> JSONValue
    {
        var states: [(region: String, isOn: Bool)] = []
        for entry in entries {
            let isOn = entry["RoutingControlState"]?.string.flatMap {
                ["On": true, "Off": false][$0]
            }
            states.append((try self.region(entry), try entry.require("RoutingControlState", isOn)))
        }
        let overridden = input.json.texts("SafetyRulesToOverride")
        if let other = overridden.first(where: { $0 != Self.rule }) { throw Self.notFound(other) }
        do throws(RoutingController.Rejection) {
            _ = try await self.controller.set(states, overridesRule: !overridden.isEmpty)
            return [:]
        } catch {
            switch error {
            case .noEndpoint: throw Self.notFound(Self.panel)
            case .control(.unknownRegion(let region)): throw Self.notFound(Self.arn(region))
            case .control(.noneWouldBeOn):
                let message = "At least one routing control must stay On, by the rule \(Self.rule)"
                throw ServiceFailure("ConflictException", message, status: 409)
            case .gatewaySilent:
                let code = "EndpointTemporarilyUnavailableException"
                throw ServiceFailure(code, "The gateway does not respond.", status: 503)
            }
        }
    }

    private func region(_ input: Input) throws(ServiceFailure) -> String {
        let arn = try input.require("RoutingControlArn", input.text("RoutingControlArn", 1...255))
        guard let region = self.controller.regions.first(where: { Self.arn($0) == arn }) else {
            throw Self.notFound(arn)
        }
        return region
    }

    private static func notFound(_ arn: String) -> ServiceFailure {
        ServiceFailure("ResourceNotFoundException", "There is no \(arn).", status: 404)
    }
}
