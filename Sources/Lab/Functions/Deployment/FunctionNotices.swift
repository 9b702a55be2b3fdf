import CommandKit
import ExperimentMetrics
import Services
import UserText

/// The sentences about a service's functions that stand beside the verdict.
///
/// They have no counts, so that a set of runs states each of them once.
enum FunctionNotices {
    private static let warningsPerKindMax = 5

    static func describeAssumptions(of service: FunctionService, stacks: [FunctionStack])
        -> [String]
    {
        var seen: Set<String> = []
        let omissions = stacks.flatMap(\.omissions).filter { seen.insert($0).inserted }
        var notes: [String] =
            omissions.isEmpty
            ? []
            : [
                "Atoll does not run these parts of \(service.name): "
                    + "\(FunctionService.list(omissions))."
            ]
        if stacks.contains(where: { !$0.resources.isEmpty }) {
            notes.append(
                "Atoll judged the roles of \(service.name) only for tables and invocations, and "
                    + "not for emulated services."
            )
        }
        return notes
    }

    /// Describes the requests that roles denied, given the messages by the function's name.
    static func describeDenials(_ denials: [String: [String]]) -> [String] {
        // One function must not use up the room of the others.
        let share = max(1, self.warningsPerKindMax / max(1, denials.count))
        return denials.sorted { $0.key < $1.key }.flatMap { name, messages in
            messages.prefix(share).map { self.describeDenial(of: name, $0) }
        }.prefix(self.warningsPerKindMax).map { $0 }
    }

    private static func describeDenial(of function: String, _ message: String) -> String {
        TextEscaper.escapeForTerminal(
            "The role of \(function) denied a request, as on AWS: \(message)",
            max: 1_000
        )
    }

    static let shortenedRetries =
        "Once all other work had ended, Atoll retried failed messages without AWS's delay."

    /// Names the functions of a template that messages invoked, and the key that stops them.
    static func describeConsumers(of service: FunctionService, in outcomes: [MessageSourceOutcome])
        -> [String]
    {
        let used = outcomes.filter { $0.service == service.name && $0.deliveries > 0 }
        guard service.settings.eventSource == nil, !used.isEmpty else { return [] }
        let names = FunctionService.list(Set(used.map(\.function)).sorted())
        return [
            "Atoll delivered messages or scheduled events to \(names). To run without a function, "
                + "name it under the key skip of \(service.name)."
        ]
    }

    /// Returns a sentence for each source that invoked its function in no region.
    static func describeUnusedSources(_ outcomes: [MessageSourceOutcome]) -> [String] {
        Dictionary(grouping: outcomes) {
            "The function \($0.function) of \($0.service) never ran for its \($0.source)"
        }
        .filter { $0.value.allSatisfy { $0.deliveries == 0 } }.map { subject, outcomes in
            TextEscaper.escapeForTerminal(subject, max: 400)
                + (outcomes[0].isSchedule
                    ? ", which did not fire during the run." : ", which delivered no message.")
        }.sorted()
    }

    static func describeIncidents(
        _ incidents: Set<FunctionIncident>,
        of service: FunctionService,
        functions: [FunctionDefinition]
    ) -> [String] {
        FunctionIncident.Kind.allCases.flatMap { kind in
            let all = incidents.filter { $0.kind == kind }.map { incident in
                self.describe(
                    incident,
                    of: service,
                    function: functions.first { $0.id == incident.function }
                )
            }.sorted()
            let rest = all.count - self.warningsPerKindMax
            return all.prefix(self.warningsPerKindMax)
                + (rest > 0 ? ["The logs of \(service.name) have \(rest) more of this kind."] : [])
        }
    }

    /// Returns why a run with these incidents cannot pass, if there is a reason.
    static func describeProblem(_ incidents: [FunctionIncident]) -> String? {
        incidents.filter { $0.kind == .lateHealthCheck }.map(\.function).min().map {
            "a health check of \(TextEscaper.escapeForTerminal($0)) failed while it waited for "
                + "a process or a processor, so the router may have acted as it would not on AWS"
        }
    }

    private static func describe(
        _ incident: FunctionIncident,
        of service: FunctionService,
        function: FunctionDefinition?
    ) -> String {
        let name = "The function " + TextEscaper.escapeForTerminal(incident.function)
        let subject = TextEscaper.escapeForTerminal(incident.subject, max: 200)
        switch incident.kind {
        case .lateHealthCheck:
            return "\(name) missed a health check because of Atoll's limit or a busy machine. "
                + "Raise the key concurrency of \(service.name) if it used all its processes, or "
                + "else give the router a longer timeout."
        case .starved:
            return "\(name) waited \(DisplayFormat.duration(FunctionPool.notableWait)) or more "
                + "for a processor, so calls took longer than on Lambda. Send fewer calls, or use "
                + "a machine with more free processors."
        case .unprovided:
            return "\(name) called \(subject), which nothing provides, so the call failed. "
                + "To emulate an AWS service, add a service with the key provides."
        case .denied: return self.describeDenial(of: incident.function, incident.subject)
        case .omittedRoute:
            return "\(subject) got HTTP 501, because Atoll does not run its integration."
        case .unusedClaims:
            return "\(subject) has no Cognito, JWT or Lambda authorizer, so its function got no "
                + "claims. Add the authorizer to the route, or remove the step's claims."
        case .trailingSlash:
            return "A call missed \(subject), because an HTTP API does not ignore a slash at the "
                + "end of a path. Remove the slash from the call."
        case .timeout:
            return
                "\(name) exceeded its timeout of "
                + "\(DisplayFormat.duration(function?.timeout ?? 0)). "
                + "It can handle a failed request only if its SDK's "
                + "timeouts and retries end sooner."
        case .initializationFailure: return "\(name) failed to start: \(subject)"
        case .crash: return "\(name) crashed; see the log of \(service.name)."
        case .malformedResponse: return "\(name) returned a malformed response: \(subject)."
        case .error: return "\(name) raised \(subject); see the log of \(service.name)."
        case .throttled:
            return
                "\(name) was throttled at its reserved concurrency of "
                + "\(function?.reservedConcurrency ?? 0)."
        case .poolExhausted:
            return
                "\(name) used all its \(service.settings.concurrency) processes, "
                + "so calls waited that "
                + "Lambda would have started. Raise the key concurrency of \(service.name)."
        }
    }
}
