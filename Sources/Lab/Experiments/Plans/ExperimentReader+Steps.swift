import CommandKit
import ControlAPI
import FaultModel
import LabKit
import Primitives
import Topology
import YAML

extension ExperimentReader {
    /// Reads the steps in time order, each followed by its `after` steps; ties keep the file's
    /// order.
    mutating func readSteps(_ node: YAMLNode?, topology: Topology) -> [ExperimentPlan.Step] {
        guard let node else { return [] }
        guard case .sequence(let items) = node.content else {
            self.reportError(line: node.line, "steps must be a list; begin each step with \"- \"")
            return []
        }
        guard items.count <= ExperimentLimits.stepsMax else {
            self.reportError(line: node.line, "more than \(ExperimentLimits.stepsMax) steps")
            return []
        }
        var chains: [[ExperimentPlan.Step]] = []
        var written: [Nanoseconds] = []
        let time = topology.tables.time
        for (index, item) in items.enumerated() {
            guard var step = self.readStep(item, topology: topology) else { continue }
            step.pause = step.pause.map(time.scaledDuration(ofUserValue:))
            guard let pause = step.pause else {
                written.append(step.at)
                step.at = time.scaledDuration(ofUserValue: step.at)
                chains.append(self.expandRepetitions(of: step, topology: topology))
                continue
            }
            if index == 0 {
                self.reportError(line: item.line, "the first step cannot use after; write at: 10s")
            }
            guard let before = chains.last?.last else { continue }
            (step.at, step.request) = (before.at + before.duration + pause, before.request)
            chains[chains.count - 1] += self.expandRepetitions(of: step, topology: topology)
        }
        guard chains.joined().count <= ExperimentLimits.stepsMax else {
            self.reportError(
                line: node.line,
                "more than \(ExperimentLimits.stepsMax) steps, counting repetitions"
            )
            return []
        }
        let scaled = written.sorted().map(time.scaledDuration(ofUserValue:))
        if scaled != scaled.sorted() {
            self.reportError(
                line: node.line,
                "at \(time.text) the steps would change order: only times of one hour "
                    + "or more are scaled"
            )
        }
        let steps = chains.enumerated()
            .sorted {
                let (one, other) = ($0.element[0], $1.element[0])
                return (one.at, one.request ?? 0, $0.offset) < (
                    other.at, other.request ?? 0, $1.offset
                )
            }
            .flatMap(\.element)
        self.validateRestoreTimes(steps, line: node.line)
        let watches = steps.indices.filter { steps[$0].table?.watched != nil }
        if watches.count > 1 {
            self.reportError(line: node.line, "do: an experiment can have only one watch step")
        }
        if watches.contains(where: { steps.dropFirst($0 + 1).first?.pause != nil }) {
            self.reportError(
                line: node.line,
                "do: a step cannot wait for a watch step; write at: 10s"
            )
        }
        return steps
    }

    /// Expands a repeating fault into a chain of steps, so that each has its own times and probes.
    private func expandRepetitions(of step: ExperimentPlan.Step, topology: Topology)
        -> [ExperimentPlan
        .Step]
    {
        guard case .fault(var request?) = step.action,
            let schedule = try? FaultStepParser.makeSchedule(
                for: request,
                topology: topology,
                copies: self.serviceCopies
            ),
            schedule.repeats, let count = schedule.count
        else { return [step] }
        (request.timing.everyMs, request.timing.count) = (0, 0)
        return (1...count).map { number in
            var occurrence = step
            occurrence.at += schedule.startOffset(ofOccurrence: number)
            occurrence.text += " (\(number) of \(count))"
            occurrence.action = .fault(request)
            if number > 1 { occurrence.pause = schedule.period - schedule.duration }
            return occurrence
        }
    }

    /// Reports failovers from a region that has no clients.
    mutating func checkFailovers(_ plan: ExperimentPlan, line: Int?) {
        let failovers = plan.steps.filter { $0.failover != nil }
            .sorted { plan.estimatedStartTime(of: $0) < plan.estimatedStartTime(of: $1) }
        guard case .load(let load) = plan.traffic else {
            if !failovers.isEmpty {
                self.reportError(line: line, "do: " + StepExecutor.noLoadMessage)
            }
            return
        }
        var occupied = Set(load.rates.map(\.region))
        for (from, to) in failovers.compactMap(\.failover) {
            if occupied.remove(from) == nil {
                self.reportError(
                    line: line,
                    "do: fail-over \(from) to \(to): \(from) has no clients at that time"
                )
            }
            occupied.insert(to)
        }
    }

    /// Finds losses of regions that would leave nothing to measure.
    mutating func validateRegionLossSteps(_ plan: ExperimentPlan, line: Int?) {
        let lost = plan.lostRegions
        if Set(lost).count < lost.count {
            self.reportError(
                line: line,
                "a region can be lost only once; add --for to the earlier outage"
            )
        } else if lost.count == plan.topology.regions.count {
            self.reportError(line: line, "no region would survive; add --for to a region-down")
        }
    }

    /// Reports restores to a time that is undefined or later than the step.
    private mutating func validateRestoreTimes(_ steps: [ExperimentPlan.Step], line: Int) {
        let corrupts = steps.contains { $0.table?.action == .corrupt }
        for step in steps {
            guard case .restore(_, let restoreTime) = step.table?.action else { continue }
            if restoreTime == .beforeCorruption, !corrupts {
                self.reportError(
                    line: line,
                    "do: \(step.text): there is no corrupt step; give a restore time: to 5s"
                )
            } else if case .time(let time) = restoreTime, step.pause == nil, step.request == nil,
                time > step.at
            {
                self.reportError(
                    line: line,
                    "do: \(step.text): the restore time is later than the step"
                )
            }
        }
    }

    private static let stepKeys = ["at", "after", "fault", "run", "fis", "do"]

    private mutating func readStep(
        _ node: YAMLNode,
        topology: Topology
    ) -> ExperimentPlan.Step? {
        guard case .mapping(let entries) = node.content else {
            self.reportError(
                line: node.line,
                "a step must be {at: 10s, fault: …} or {at: 10s, run: …}"
            )
            return nil
        }
        // In braces a comma ends the text, and what follows reads as a key without a value.
        for entry in entries where entry.value.content == .scalar("") {
            self.reportError(
                line: entry.line,
                "\(Self.quoted(entry.key)) follows a comma, which ends a value inside { "
                    + "}; put the value in quotes"
            )
            return nil
        }
        guard let fields = self.readFields(node, of: "a step", known: Self.stepKeys) else {
            return nil
        }
        // Read unscaled times; the scale is applied once the order of all steps is known.
        let longest = topology.tables.time.unscaledDuration(ExperimentLimits.timeMax)
        let isAtRequest = fields["at"]?.text?.hasPrefix("request") == true
        let request = isAtRequest ? self.readStartRequestNumber(fields["at"]) : nil
        let at =
            isAtRequest
            ? request.map { _ in 0 } : self.readDuration(fields["at"], of: "at", max: longest)
        let pause = self.readDuration(fields["after"], of: "after", max: longest)
        if fields["at"] == nil, fields["after"] == nil {
            self.reportError(line: node.line, "a step needs a time; write at: 10s, or after: 0s")
        } else if at != nil, pause != nil {
            self.reportError(line: node.line, "a step takes at or after, not both")
        }
        var step = self.readStepAction(fields, at: at ?? pause, line: node.line, topology: topology)
        step?.pause = pause
        step?.request = request
        if request != nil, case .template = step?.action {
            self.reportError(
                line: node.line,
                "an FIS template cannot begin at a request; write at: 10s"
            )
        } else if request != nil, case .surge = step?.action {
            self.reportError(line: node.line, "a surge cannot begin at a request; write at: 10s")
        } else if request != nil, step?.fault?.kind == .restart {
            self.reportError(
                line: node.line,
                "a request cannot wait for the start of a restart; write kill NODE --for 1s"
            )
        }
        return step
    }

    /// Reads `request 20`.
    private mutating func readStartRequestNumber(_ node: YAMLNode?) -> UInt64? {
        let text = node?.text ?? ""
        let arguments = text.split(separator: " ")
        guard arguments.count == 2, arguments[0] == "request", let number = UInt64(arguments[1]),
            (1...ExperimentLimits.requestMax).contains(number)
        else {
            self.reportError(
                line: node?.line,
                "at is \(Self.quoted(text)); expected a request from 1 to "
                    + "\(ExperimentLimits.requestMax), such as request 20"
            )
            return nil
        }
        return number
    }

    private mutating func readStepAction(
        _ fields: YAMLFields,
        at: Nanoseconds?,
        line: Int,
        topology: Topology
    ) -> ExperimentPlan.Step? {
        let run = self.readString(fields["run"], of: "run", allowed: "a command")
        let fault = self.readString(
            fields["fault"],
            of: "fault",
            allowed: "the arguments of \"atoll fault\""
        )
        let template = self.readString(fields["fis"], of: "fis", allowed: "an FIS template file")
        let work = self.readString(fields["do"], of: "do", allowed: "a line such as back-up orders")
        guard [run, fault, template, work].count(where: { $0 != nil }) == 1 else {
            self.reportError(line: line, "a step needs exactly one of fault, run, fis and do")
            return nil
        }
        guard let at else { return nil }
        if let template {
            return self.loadFISTemplateStep(template, at: at, line: line, in: topology)
        }
        if let run { return ExperimentPlan.Step(at: at, text: run, action: .run) }
        guard let work else {
            return self.parseFaultStep(
                fault ?? "",
                at: at,
                line: fields["fault"]?.line ?? line,
                in: topology
            )
        }
        if work.hasPrefix("fail") {
            return self.parseFailoverStep(work, at: at, line: line, in: topology)
        }
        if work.hasPrefix("surge") { return self.parseSurgeStep(work, at: at, line: line) }
        if work.hasPrefix("route") {
            return self.parseRouteStep(work, at: at, line: line, in: topology)
        }
        do throws(ExperimentSyntaxError) {
            if work.hasPrefix("deliver") {
                let request = try DeliverStepParser.parse(work, topology: topology)
                return ExperimentPlan.Step(at: at, text: work, action: .deliver(request))
            }
            let step = try TableOperationStep(work, regions: topology.regions.map(\.name))
            return ExperimentPlan.Step(at: at, text: work, action: .table(step))
        } catch {
            self.reportError(line: fields["do"]?.line ?? line, "do: \(error.message)")
            return nil
        }
    }

    private mutating func parseFailoverStep(
        _ text: String,
        at: Nanoseconds,
        line: Int,
        in topology: Topology
    ) -> ExperimentPlan.Step? {
        let arguments = text.split(separator: " ").map(String.init)
        guard arguments.count == 4, arguments[0] == "fail-over", arguments[2] == "to",
            arguments[1] != arguments[3]
        else {
            self.reportError(line: line, "do: write fail-over REGION to OTHER")
            return nil
        }
        let regions = topology.regions.map(\.name)
        guard self.checkRegion(arguments[1], among: regions, line: line),
            self.checkRegion(arguments[3], among: regions, line: line)
        else { return nil }
        return ExperimentPlan.Step(
            at: at,
            text: text,
            action: .failOver(from: arguments[1], to: arguments[3])
        )
    }

    private mutating func loadFISTemplateStep(
        _ name: String,
        at: Nanoseconds,
        line: Int,
        in topology: Topology
    ) -> ExperimentPlan.Step? {
        let home = topology.regions.first?.name
        do throws(TopologyError) {
            if let file = try self.sources.fisTemplate(
                named: name,
                near: self.path,
                home: home,
                parameters: self.templateParameters
            ) {
                return file.makeStep(at: at, text: name)
            }
            self.reportError(line: line, "fis: \(Self.quoted(name)) is not a readable FIS template")
        } catch {
            for fault in error.diagnostics {
                self.reportError(
                    line: line,
                    "fis: \(fault.line == nil ? fault.message : fault.description)"
                )
            }
        }
        return nil
    }

    /// Parses a fault as the command line does, and validates it against the topology.
    private mutating func parseFaultStep(
        _ text: String,
        at: Nanoseconds,
        line: Int,
        in topology: Topology
    ) -> ExperimentPlan.Step? {
        do throws(ExperimentSyntaxError) {
            let (request, schedule) = try FaultStepParser.parse(
                text,
                topology: topology,
                copies: self.serviceCopies
            )
            return ExperimentPlan.Step(
                at: at,
                text: text,
                action: .fault(request),
                duration: schedule.duration
            )
        } catch {
            self.reportError(line: line, "fault: \(error.message)")
            return nil
        }
    }
}

/// Parses a fault step, which takes the arguments of `atoll fault`.
enum FaultStepParser {
    /// The options whose values have a unit.
    private static let quantityOptions: Set<String> = [
        "--for", "--every", "--latency", "--jitter", "--offset", "--drift", "--loss", "--share",
        "--bandwidth",
    ]

    /// Returns the request for the control API, and its schedule.
    static func parse(
        _ text: String,
        topology: Topology,
        copies: [String]
    ) throws(ExperimentSyntaxError) -> (FaultRequest, FaultSchedule) {
        let arguments =
            ["fault"] + UnitValueParser.splitWords(of: text, joiningAfter: self.quantityOptions)
        let fault: FaultRequest
        do throws(UsageError) {
            let request = try ArgumentParser(commands: FaultLineParser.commands).parse(arguments)
            guard case .run(let command) = request else {
                throw UsageError(
                    "a step cannot show help",
                    hint: "Name a fault: kill us-east-1-a --for 10s"
                )
            }
            fault = try self.makeRequest(from: command)
        } catch {
            throw ExperimentSyntaxError(message: "\(error.message). \(error.hint)")
        }
        if let reason = fault.spec.unreachableReason(in: topology, hasServices: !copies.isEmpty) {
            throw ExperimentSyntaxError(message: reason)
        }
        let schedule: FaultSchedule
        do throws(FaultError) {
            schedule = try self.makeSchedule(for: fault, topology: topology, copies: copies)
        } catch {
            throw ExperimentSyntaxError(
                message: error.message + (error.hint.isEmpty ? "" : ". " + error.hint)
            )
        }
        var isLoss = false
        if case .regionDown(let outage) = fault.spec, schedule.isEndless, !schedule.repeats {
            guard !["errors", "slow"].contains(outage.shape ?? "") else {
                throw ExperimentSyntaxError(
                    message: "a region of this shape keeps replicating, so it is not lost; add "
                        + "--for, or use --shape dead, silent, cut or refuse"
                )
            }
            isLoss = true
        }
        guard !schedule.isEndless || isLoss else {
            let limit =
                schedule.repeats ? "count: \(text) --count 5" : "duration: \(text) --for 30s"
            throw ExperimentSyntaxError(message: "the fault would never end; add a \(limit)")
        }
        guard schedule.count ?? 0 <= ExperimentLimits.stepsMax else {
            throw ExperimentSyntaxError(
                message: "--count must be at most \(ExperimentLimits.stepsMax) in a step"
            )
        }
        return (fault, schedule)
    }

    static func makeSchedule(for request: FaultRequest, topology: Topology, copies: [String])
        throws(FaultError)
        -> FaultSchedule
    {
        let fault = try Fault(request.spec, FaultTargetResolver(topology, copies: copies))
        return try FaultSchedule(request.timing, of: fault, in: topology)
    }

    private static func makeRequest(from command: ParsedCommand) throws(UsageError) -> FaultRequest
    {
        do throws(ClusterError) {
            return try FaultLineParser.makeRequest(from: command)
        } catch {
            throw UsageError(error.message, hint: error.hint)
        }
    }
}
