import Services
import TableTemplates
import YAML

/// Finds the functions that consume messages or events which Atoll does not deliver.
extension FunctionTemplateReader {
    /// The SAM events that nothing in the application causes.
    private static let scheduleEvents = ["Schedule", "ScheduleV2"]
    /// The resources that can send to a queue on AWS, but that send nothing here.
    private static let producerTypes = [
        "AWS::SNS::Topic", "AWS::SNS::Subscription", "AWS::SQS::QueuePolicy", "AWS::Events::Rule",
        "AWS::Pipes::Pipe", "AWS::Scheduler::Schedule", "AWS::StepFunctions::StateMachine",
        "AWS::Serverless::StateMachine", "AWS::Lambda::EventInvokeConfig",
    ]

    /// Records a SAM event other than a route or a table's stream.
    func addConsumer(_ function: String, ofEvent event: YAMLNode, type: String) {
        guard !Self.scheduleEvents.contains(type) else { return }
        self.addConsumer(function, of: "\(type) event", arn: event["Properties"]?["Queue"])
    }

    func addConsumer(_ function: String, of source: String, arn: YAMLNode? = nil) {
        let parts = (try? self.text(of: arn))?.split(separator: ":") ?? []
        let isLocalQueue = parts.count == 6 && parts[2] == "sqs" && parts[3] == self.region
        let queue = isLocalQueue ? String(parts[5]) : nil
        self.stack.idleConsumers.append(
            IdleConsumer(
                function: function,
                source: queue.map { "queue \($0)" } ?? source,
                queue: queue
            )
        )
    }

    /// Records the functions that topics, rules, buckets and pipes invoke.
    func readSubscribers() {
        for resource in self.resources {
            self.current = resource.index
            if Self.producerTypes.contains(resource.type) { self.stack.hasIdleProducers = true }
            func members(_ list: YAMLNode?, _ key: String) -> [YAMLNode?] {
                ((try? self.evaluate(list))?.elements ?? []).map { (try? self.evaluate($0))?[key] }
            }
            var (noun, targets) = ("", [YAMLNode?]())
            switch resource.type {
            case "AWS::SNS::Subscription":
                (noun, targets) = ("subscription", [resource["Endpoint"]])
            case "AWS::SNS::Topic":
                (noun, targets) = ("topic", members(resource["Subscription"], "Endpoint"))
            case "AWS::Events::Rule" where resource["EventPattern"] != nil:
                (noun, targets) = ("rule", members(resource["Targets"], "Arn"))
            case "AWS::Pipes::Pipe": (noun, targets) = ("pipe", [resource["Target"]])
            case "AWS::S3::Bucket":
                let list = resource["NotificationConfiguration"]?["LambdaConfigurations"]
                (noun, targets) = ("bucket", members(list, "Function"))
            case "Custom::S3BucketNotifications":
                let list = resource["NotificationConfiguration"]?["LambdaFunctionConfigurations"]
                (noun, targets) = ("bucket notification", members(list, "LambdaFunctionArn"))
            default: break
            }
            for target in targets {
                guard let function = try? self.findFunction(target) else { continue }
                self.addConsumer(function, of: "\(noun) \(resource.id)")
            }
        }
    }
}
