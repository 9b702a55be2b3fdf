import CommandKit
import ControlAPI
import JSON

/// `atoll heal`: heals one fault or all, and waits for rebuilds and for the outage's result.
enum HealCommand {
    static func run(_ command: ParsedCommand, _ console: Console) throws(ClusterError) -> Int32 {
        let id = command.positional(at: 0)
        guard (id == nil) == command.hasOption("--all") else {
            throw ClusterError(
                "heal needs either a fault ID or --all",
                hint: "atoll faults lists the IDs."
            )
        }
        var wait = HealedOutageView.defaultWait
        if let text = command.optionValue("--wait") {
            wait = try OptionValueParser.parseDuration(option: "--wait", text: text)
        }
        let client = try ControlClient(for: command)
        let view = FaultView(console.style, clusterOption: command.clusterOption)
        let printsText = !command.hasOption("--json")
        let request = HealFaultsRequest { $0.id = id }
        let requestedAt = LocalTimeFormat.now
        func printOutage(after heal: HealFaultsResult, json: JSONValue, wait: UInt64) {
            let view = HealedOutageView(
                client: client,
                console: console,
                heal: heal,
                requestedAt: requestedAt,
                clusterOption: command.clusterOption
            )
            guard !printsText else { return view.printResult(wait: wait) }
            let outage = view.fetchResult(wait: wait, showsProgress: false)
            console.print(
                json.addingMembers(["outage": outage.map(JSONValue.init(encoding:)) ?? .null])
            )
        }
        switch try client.callRouteForResult(
            SupervisorAPI.heal,
            request,
            timeoutMilliseconds: 180_000
        ) {
        case .failure(let error):
            guard let report = try? error.details.decoded(as: HealFaultsResult.self) else {
                throw ClusterError(error.message, hint: error.hint ?? "")
            }
            if printsText { console.print(view.renderHealReport(report, isAll: id == nil)) }
            printOutage(after: report, json: error.details, wait: 0)
            return ExitCode.failed
        case .success(var reply):
            if printsText { console.print(view.renderHealReport(reply.value, isAll: id == nil)) }
            var isRebuilt = true
            // After --all, the supervisor has already waited for the rebuild.
            if id != nil, let fault = reply.value.healed.first, fault.wipes {
                let rebuild = RebuildProgressView(
                    client: client,
                    console: console,
                    isShown: printsText
                )
                var healed = JSONValue(encoding: fault)
                (isRebuilt, healed["refill"]) = try rebuild.waitForRebuild(after: fault)
                reply.json["healed"] = [healed]
            }
            printOutage(after: reply.value, json: reply.json, wait: isRebuilt ? wait : 0)
            return isRebuilt ? ExitCode.success : ExitCode.failed
        }
    }
}
