import Services
import TableTemplates
import YAML

/// Finds the functions that consume messages or events, and lists those that do not run.
extension FunctionTemplateReader {
    /// The SAM events that nothing in the application causes.
    private static let scheduleEvents = ["Schedule", "ScheduleV2"]
    /// The resources that can send to a queue on AWS, but that may send nothing here.
    private static let producerTypes = [
        "AWS::SNS::Topic", "AWS::SNS::Subscription", "AWS::SQS::QueuePolicy", "AWS::Events::Rule",
        "AWS::Pipes::Pipe", "AWS::Scheduler::Schedule", "AWS::StepFunctions::StateMachine",
        "AWS::Serverless::StateMachine", "AWS::Lambda::EventInvokeConfig",
    ]

    /// Records a SAM event that Atoll does not deliver.
    func addConsumer(_ function: String, ofEvent event: YAMLNode, type: String) {
        guard !Self.scheduleEvents.contains(type) else { return }
        self.addConsumer(function, of: "\(type) event", arn: event["Properties"]?["Queue"])
    }

    func addConsumer(_ function: String, of source: String, arn: YAMLNode? = nil) {
        let queue = try? self.localName(of: arn, in: "sqs")
        self.stack.idleConsumers.append(
            IdleConsumer(
                function: function,
                source: queue.map { "queue \($0)" } ?? source,
                queue: queue
            )
        )
    }

    /// Reads the targets of topics, rules, schedules, buckets and pipes.
    func readSubscribers() {
        for resource in self.resources {
            self.current = resource.index
            if Self.producerTypes.contains(resource.type) { self.stack.hasIdleProducers = true }
            guard let (noun, key, targets) = self.listTargets(of: resource) else { continue }
            self.handledResources.formUnion(targets.isEmpty ? [] : [resource.id])
            let source = "\(noun) \(resource.id)"
            for target in targets {
                let isRead = self.readOrOmit("a target of the " + source) { () throws(ValueError) in
                    try self.addTarget(target, arn: target[key], of: resource)
                }
                guard !isRead, let function = try? self.findFunction(target[key]) else { continue }
                self.addConsumer(function, of: source)
            }
        }
    }

    /// Returns a resource's targets, each of which has its ARN under `key`.
    private func listTargets(of resource: Resource) -> (
        noun: String, key: String, targets: [YAMLNode]
    )? {
        func elements(_ list: YAMLNode?) -> [YAMLNode] {
            ((try? self.evaluate(list))?.elements ?? []).compactMap { try? self.evaluate($0) }
        }
        let itself = resource.entry.value["Properties"].map { [$0] } ?? []
        let notifications = resource["NotificationConfiguration"]
        switch resource.type {
        case "AWS::SNS::Subscription": return ("subscription", "Endpoint", itself)
        case "AWS::SNS::Topic": return ("topic", "Endpoint", elements(resource["Subscription"]))
        case "AWS::Events::Rule": return ("rule", "Arn", elements(resource["Targets"]))
        case "AWS::Scheduler::Schedule":
            return ("schedule", "Arn", (try? self.evaluate(resource["Target"])).map { [$0] } ?? [])
        case "AWS::Pipes::Pipe": return ("pipe", "Target", itself)
        case "AWS::S3::Bucket":
            return ("bucket", "Function", elements(notifications?["LambdaConfigurations"]))
        case "Custom::S3BucketNotifications":
            let list = elements(notifications?["LambdaFunctionConfigurations"])
            return ("bucket notification", "LambdaFunctionArn", list)
        default: return nil
        }
    }

    /// Returns false if Atoll does not deliver to the target.
    private func addTarget(_ target: YAMLNode, arn: YAMLNode?, of resource: Resource)
        throws(ValueError) -> Bool
    {
        guard let properties = resource.entry.value["Properties"], try self.isEnabled(properties)
        else { return false }
        let route: MessageRoute?
        switch resource.type {
        case "AWS::SNS::Subscription":
            route = try self.readSubscription(to: resource["TopicArn"], properties)
        case "AWS::SNS::Topic":
            route = .topic(self.name(of: resource, kind: "Topic"), attributes: [:])
        case "AWS::Events::Rule" where resource["EventPattern"] != nil:
            route = try self.readRule(properties, key: "EventPattern", target: target)
        case "AWS::Events::Rule", "AWS::Scheduler::Schedule":
            guard let function = try self.findFunction(arn) else { return false }
            return try self.addSchedule(properties, target: target, of: function)
        default: route = nil
        }
        guard let route else { return false }
        return try self.addTarget(target, arn: arn, of: route)
    }

    /// Reads the functions that only messages invoke, and leaves out those that cannot run.
    func readConsumerFunctions(atMost countMax: Int) {
        let consumers = Set(self.stack.messageSources.map(\.function))
        var retries: [String: AsynchronousRetries] = [:]
        for (name, resource) in self.functions.sorted(by: { $0.key < $1.key })
        where consumers.contains(resource.id) {
            self.current = resource.index
            _ = self.readOrOmit("the function \(resource.id)") { () throws(ValueError) in
                // A source names its function by logical ID, which two stacks can share.
                guard self.functions.values.count(where: { $0.id == resource.id }) == 1 else {
                    return false
                }
                let settings = try self.readRetries(of: resource)
                if !self.stack.functions.contains(where: { $0.id == resource.id }) {
                    guard self.stack.functions.count < countMax else { return false }
                    var function = try self.readFunction(resource, name: name)
                    function.isOptional = true
                    self.stack.functions.append(function)
                }
                retries[resource.id] = settings
                return true
            }
        }
        // A reserved concurrency of zero switches a function off.
        for function in self.stack.functions where function.reservedConcurrency == 0 {
            retries[function.id] = nil
        }
        for (index, source) in self.stack.messageSources.enumerated() {
            self.stack.messageSources[index].retries = retries[source.function] ?? source.retries
        }
        self.stack.leaveOutSources { retries[$0.function] == nil }
        for (name, queue) in self.queues.sorted(by: { $0.key < $1.key }) {
            self.current = queue.index
            _ = self.readOrOmit("the attributes of the queue \(name)") { () throws(ValueError) in
                self.stack.queueAttributes[name] = try self.readAttributes(ofQueue: queue)
                return true
            }
        }
    }
}
