import CommandKit
import ControlAPI
import EventLoop
import FISService
import JSON
import Primitives
import TemporaryClusters

/// Has a run's cluster carry out a template, by the calls that any client of FIS makes.
@MainLoop final class TemplateRun {
    /// What became of it.
    struct Outcome {
        /// An alarm has spoken against what was run.
        var finding: String?
        /// Why it was not carried out as written.
        var problem: String?
    }

    private let file: TemplateFile
    private let cluster: RunCluster
    private let progress: RunProgress
    private let loop: EventLoop
    private let region: String
    /// How actions have ended.
    private var told: [String: Status] = [:]
    private var faultCount = 0
    private var skipped: String?
    private var isUnwanted = false

    /// A new alarm with a period of a minute knows its state by then.
    private static let alarmPatience: Nanoseconds = .seconds(90)

    init(_ file: TemplateFile, _ cluster: RunCluster, _ progress: RunProgress, on loop: EventLoop) {
        self.file = file
        self.cluster = cluster
        self.progress = progress
        self.loop = loop
        self.region = file.region ?? file.template.region ?? cluster.state.regions[0].name
    }

    /// The experiment is stopped, and ``run(onFault:)`` returns when it has.
    func stop() { self.isUnwanted = true }

    /// `onFault` hears of each fault once: its action, and its `id`, `title` and `measurements`.
    func run(onFault: (String, ActionFault) -> Void) async throws(ClusterError) -> Outcome {
        guard self.cluster.state.regions.contains(where: { $0.name == self.region }) else {
            throw ClusterError("the cluster has no region \(self.region)", hint: "")
        }
        var request = self.file.request
        if self.cluster.isOwn {
            try await self.tagTables()
            request["stopConditions"] = try await self.stopConditions()
        }
        guard !self.isUnwanted else {
            return Outcome(problem: "the template was stopped before it started")
        }
        let token = JSONValue.string("atoll-run-\(self.loop.now)")
        request["clientToken"] = token
        let made = try await self.ask("POST", "/experimentTemplates", request)
        let template = made["experimentTemplate"]?["id"]?.string ?? ""
        let minute = JSONValue.string("\(self.file.minute / 1_000_000)ms")
        let order: JSONValue = [
            "clientToken": token, "experimentTemplateId": .string(template),
            "tags": .object([.init(Spans.minuteTag, minute)]),
        ]
        let id: String
        do throws(ClusterError) {
            id =
                try await self.ask("POST", "/experiments", order)["experiment"]?["id"]?.string ?? ""
        } catch {
            _ = try? await self.ask("DELETE", "/experimentTemplates/\(template)")
            throw error
        }
        // The experiment has its own copy.
        _ = try? await self.ask("DELETE", "/experimentTemplates/\(template)")
        let hint = self.file.duration > .seconds(120) ? "; to shorten it: --minute 2s" : ""
        let length = Figures.duration(self.file.duration)
        self.progress.say("experiment \(id) in \(self.region) takes \(length)\(hint)")
        return try await self.follow(id, onFault)
    }

    private func ask(
        _ method: String,
        _ path: String,
        _ body: JSONValue? = nil
    ) async throws(ClusterError) -> JSONValue {
        try await self.cluster.call("fis", in: self.region, method, path, body)
    }

    // MARK: What a fresh cluster lacks

    /// Tags come from a deployment, which a program that makes its own tables knows nothing of.
    private func tagTables() async throws(ClusterError) {
        guard !self.file.template.tableTags.isEmpty else { return }
        let client = TableClient(self.cluster.state, on: self.loop)
        var tables: [(name: String, arn: JSONValue, tags: [JSONValue])] = []
        var (names, request): ([String], JSONValue) = ([], [:])
        repeat {
            let page = try await client.ask("ListTables", request, in: self.region)
            names += page.texts("TableNames")
            request["ExclusiveStartTableName"] = page["LastEvaluatedTableName"]
        } while request != [:]
        for name in names {
            let table = try await client.describe(name, in: self.region)
            guard table?.list("Replicas").isEmpty == false, let arn = table?["TableArn"] else {
                continue
            }
            let page = try await client.ask(
                "ListTagsOfResource",
                ["ResourceArn": arn],
                in: self.region
            )
            tables.append((name, arn, page.list("Tags")))
        }
        for wanted in self.file.template.tableTags {
            let tags = wanted.map { tag -> JSONValue in
                ["Key": .string(tag.key), "Value": .string(tag.value)]
            }
            guard !tables.contains(where: { tags.allSatisfy($0.tags.contains) }) else { continue }
            for table in tables {
                let order: JSONValue = ["ResourceArn": table.arn, "Tags": .array(tags)]
                _ = try await client.ask("TagResource", order, in: self.region)
                let text = wanted.map(\.text).joined(separator: ", ")
                self.progress.say("no table had the tag \(text): tagging \(table.name)")
            }
        }
    }

    /// Those whose alarms are there, once these know their states.
    private func stopConditions() async throws(ClusterError) -> JSONValue {
        var kept: [JSONValue] = []
        let deadline = self.loop.now + Self.alarmPatience
        for arn in self.file.template.stopAlarms {
            guard let state = try await self.state(of: arn) else {
                self.progress.say("ignoring a stop condition: there is no alarm \(arn)")
                continue
            }
            kept.append(["source": "aws:cloudwatch:alarm", "value": .string(arn)])
            guard state == "INSUFFICIENT_DATA" else { continue }
            self.progress.say("waiting until this alarm has data: \(arn)")
            while self.loop.now < deadline, !self.isUnwanted, try await self.state(of: arn) == state
            {
                await self.loop.sleep(milliseconds: 200)
            }
        }
        return kept.isEmpty ? [["source": "none"]] : .array(kept)
    }

    private func state(of arn: String) async throws(ClusterError) -> String? {
        let region = ARNParts(arn)?.region ?? self.region
        guard let name = ARNParts(arn)?.name,
            self.cluster.state.regions.contains(where: { $0.name == region })
        else { return nil }
        let answer = try await self.cluster.call(
            "monitoring",
            in: region,
            "POST",
            "/",
            ["AlarmNames": [.string(name)], "AlarmTypes": ["MetricAlarm", "CompositeAlarm"]],
            target: "GraniteServiceVersion20100801.DescribeAlarms"
        )
        let alarms = answer.list("MetricAlarms") + answer.list("CompositeAlarms")
        return alarms.first?["StateValue"]?.string
    }

    // MARK: Following

    private func follow(
        _ id: String,
        _ onFault: (String, ActionFault) -> Void
    ) async throws(ClusterError) -> Outcome {
        var hasStopped = false
        var faults: Set<String> = []
        while true {
            let experiment = try await self.ask("GET", "/experiments/\(id)")["experiment"] ?? .null
            for action in experiment["actions"]?.members ?? [] {
                let fault = try? action.value["atollFault"]?.decoded(as: ActionFault.self)
                if let fault, faults.insert(action.name).inserted {
                    self.faultCount += 1
                    onFault(action.name, fault)
                }
                self.tell(action)
            }
            if Self.status(of: experiment).isFinal { return self.outcome(experiment, hasStopped) }
            if self.isUnwanted, !hasStopped {
                // Refused if it has ended meanwhile.
                hasStopped = (try? await self.ask("DELETE", "/experiments/\(id)")) != nil
            }
            await self.loop.sleep(milliseconds: 100)
        }
    }

    private static func status(of json: JSONValue) -> Status {
        Status(rawValue: json["state"]?["status"]?.string ?? "") ?? .failed
    }

    private func tell(_ action: JSONValue.Member) {
        let status = Self.status(of: action.value)
        guard status.isFinal, self.told.updateValue(status, forKey: action.name) == nil else {
            return
        }
        let reason = status == .skipped ? action.value["state"]?["reason"]?.string : nil
        self.skipped = self.skipped ?? reason
        self.progress.say("\(action.name): \(status.rawValue)" + (reason.map { ". \($0)" } ?? ""))
    }

    private func outcome(_ experiment: JSONValue, _ hasStopped: Bool) -> Outcome {
        let state = experiment["state"]
        let reason = state?["reason"]?.string ?? ""
        if reason == Finding.halted { return Outcome(finding: "halted by a stop condition") }
        if state?["error"]?["code"]?.string == Finding.assertionFailed {
            self.progress.say(reason)
            return Outcome(finding: "failed by \(state?["error"]?["location"]?.string ?? "?")")
        }
        let status = Self.status(of: experiment)
        if status == .stopped, hasStopped {
            let isWhole = self.faultCount > 0 && !self.told.values.contains(.cancelled)
            return Outcome(
                problem: isWhole ? nil : "the template was stopped before all actions had started"
            )
        }
        guard status == .completed else { return Outcome(problem: reason) }
        guard self.faultCount == 0 else { return Outcome() }
        return Outcome(
            problem: "the template injected no fault" + (self.skipped.map { ". \($0)" } ?? "")
        )
    }
}
