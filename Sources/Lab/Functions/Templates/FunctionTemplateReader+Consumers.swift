import Services
import TableTemplates
import UserText

/// Finds the functions that messages, events or other functions invoke.
extension FunctionTemplateReader {
    /// The resources that can send to a queue on AWS, but that may send nothing here.
    private static let producerTypes = [
        "AWS::SNS::Topic", "AWS::SNS::Subscription", "AWS::SQS::QueuePolicy", "AWS::Events::Rule",
        "AWS::Pipes::Pipe", "AWS::Scheduler::Schedule", "AWS::StepFunctions::StateMachine",
        "AWS::Serverless::StateMachine", "AWS::Lambda::EventInvokeConfig",
    ]
    /// The protocols of subscriptions that only notify people.
    private static let notifyingProtocols = ["email", "email-json", "sms"]

    /// Records a function whose source is disabled.
    func addIdleConsumer(_ function: String, of source: String, arn: TemplateValue? = nil) {
        let queue = try? self.localName(of: arn, in: "sqs")
        self.stack.idleConsumers.append(
            IdleConsumer(
                function: function,
                source: queue.map { "queue \($0)" } ?? source,
                queue: queue
            )
        )
    }

    /// Reads the targets of topics, rules and schedules.
    func readSubscribers() {
        for resource in self.resources {
            self.current = resource.index
            if Self.producerTypes.contains(resource.type) { self.stack.hasIdleProducers = true }
            guard let (noun, key, targets) = self.listTargets(of: resource) else { continue }
            resource.isUsed = resource.isUsed ?? false
            let source = "\(noun) \(resource.id)"
            for target in targets {
                let function = try? self.findFunctionResource(target[key])
                let scheme = (try? self.text(of: target["Protocol"])) ?? ""
                guard !self.isSkipped(function), !Self.notifyingProtocols.contains(scheme) else {
                    target.dismiss()
                    continue
                }
                let result = self.readSource(
                    target,
                    "a target of the " + source,
                    resource.properties
                ) { () throws(ValueError) in
                    try self.addTarget(target, arn: target[key], of: resource)
                }
                if result == .applied { resource.isUsed = true }
                if let function, result == .disabled {
                    self.addIdleConsumer(function.id, of: source)
                }
            }
        }
    }

    /// Returns a resource's targets, each of which has its ARN under `key`.
    private func listTargets(of resource: Resource) -> (
        noun: String, key: String, targets: [TemplateValue]
    )? {
        func evaluate(_ value: TemplateValue?) -> TemplateValue? {
            do { return try self.evaluate(value) } catch {
                value?.reject(because: error.error.message)
                return nil
            }
        }
        func elements(_ list: TemplateValue?) -> [TemplateValue] {
            (evaluate(list)?.elements ?? []).compactMap(evaluate)
        }
        switch resource.type {
        case "AWS::SNS::Subscription":
            return ("subscription", "Endpoint", resource.properties.map { [$0] } ?? [])
        case "AWS::SNS::Topic": return ("topic", "Endpoint", elements(resource["Subscription"]))
        case "AWS::Events::Rule": return ("rule", "Arn", elements(resource["Targets"]))
        case "AWS::Scheduler::Schedule":
            return ("schedule", "Arn", evaluate(resource["Target"]).map { [$0] } ?? [])
        default: return nil
        }
    }

    /// Returns false if Atoll does not deliver to the target.
    private func addTarget(_ target: TemplateValue, arn: TemplateValue?, of resource: Resource)
        throws(ValueError) -> Bool
    {
        guard let properties = resource.properties else { return false }
        let route: MessageRoute?
        switch resource.type {
        case "AWS::SNS::Subscription":
            route = try self.readSubscription(to: resource["TopicArn"], properties)
        case "AWS::SNS::Topic":
            route = .topic(self.name(of: resource, kind: "Topic"), attributes: [:])
        case "AWS::Events::Rule" where resource["EventPattern"] != nil:
            route = try self.readRule(properties, key: "EventPattern", target: target)
        default:
            guard let function = try self.findFunction(arn) else { return false }
            // Only the default bus has schedules.
            resource["EventBusName"]?.dismiss()
            return try self.addSchedule(properties, target: target, of: function)
        }
        guard let route else { return false }
        return try self.addTarget(target, arn: arn, of: route)
    }

    /// Adds a function that a run can go on without, or else lists it as an omission.
    private func addOptionalFunction(_ resource: Resource, named name: String) {
        guard resource.isUsed != true else { return }
        self.current = resource.index
        // A source names its function by logical ID, which two stacks can share.
        guard self.functionsByID[resource.id]?.count == 1,
            self.stack.functions.count < Self.functionsMax
        else { return }
        do throws(ValueError) {
            var function = try self.readFunction(resource, name: name)
            function.isOptional = true
            self.stack.functions.append(function)
        } catch {
            self.omit("the function \(resource.id) (\(error.error.message))")
            self.unreadableFunctions.insert(resource.id)
        }
    }

    /// Reads the functions that only messages invoke, and leaves out those that cannot run.
    func readConsumerFunctions() {
        let consumers = Set(self.stack.messageSources.map(\.function))
        for (name, resource) in self.functions.sorted(by: { $0.key < $1.key })
        where consumers.contains(resource.id) {
            self.addOptionalFunction(resource, named: name)
        }
        // A reserved concurrency of zero switches a function off.
        let running = Set(self.stack.functions.filter { $0.reservedConcurrency != 0 }.map(\.id))
        self.stack.leaveOutSources { !running.contains($0.function) }
    }

    /// Reads the functions whose names others can know: from the template, or from a variable.
    func readInvocableFunctions() {
        var pending = self.functions.filter { $0.value["FunctionName"] != nil }.keys.sorted()
        var (invocable, searchedCount) = (Set<String>(), 0)
        let namesByID = Dictionary(self.functions.map { ($1.id, $0) }) { min($0, $1) }
        while true {
            for function in self.stack.functions[searchedCount...] {
                pending += function.variables.values.map(FunctionDefinition.name(in:)).sorted()
                let retries = self.stack.retries[function.id]
                for case .function(let id)? in [retries?.onFailure, retries?.onSuccess] {
                    if let name = namesByID[id] { pending.append(name) }
                }
            }
            searchedCount = self.stack.functions.count
            guard let name = pending.popLast() else { break }
            guard let resource = self.functions[name], !self.isSkipped(resource),
                !self.unreadableFunctions.contains(resource.id), invocable.insert(name).inserted
            else { continue }
            self.addOptionalFunction(resource, named: name)
        }
        for (index, function) in self.stack.functions.enumerated() {
            self.stack.functions[index].isInvocable = invocable.contains(function.name)
        }
        for (_, resource) in self.functions.sorted(by: { $0.key < $1.key })
        where resource.isUsed != true && !self.unreadableFunctions.contains(resource.id) {
            self.omit("the function \(resource.id)")
        }
    }
}
