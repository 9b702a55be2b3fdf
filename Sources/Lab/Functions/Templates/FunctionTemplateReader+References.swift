import Primitives
import Services
import TableTemplates
import YAML

/// Gives resources the values that `Ref`, `Fn::GetAtt` and `Fn::ImportValue` would have on AWS.
///
/// A name that cannot be evaluated falls back to the logical ID, as if the template had none.
extension FunctionTemplateReader {
    func defineReferences(addresses: [String: String]) {
        for resource in self.resources {
            self.current = resource.index
            self.defineReferences(to: resource, addresses: addresses)
        }
        // An alias can refer to a version, and a stack to the exports of another.
        for _ in 0..<3 {
            self.defineAliases()
            self.defineExports()
        }
    }

    func define(_ name: String, as value: String) {
        self.templates[self.current].define(name, as: value)
    }

    /// Returns the name of a `Queue` or a `Topic`.
    func name(of resource: Resource, kind: String) -> String {
        let isFIFO = (try? self.text(of: resource["Fifo" + kind]))?.lowercased() == "true"
        return (try? self.text(of: resource[kind + "Name"])) ?? resource.id
            + (isFIFO ? ".fifo" : "")
    }

    private func makeARN(_ service: String, _ resource: String) -> String {
        "arn:aws:\(service):\(self.region):\(EmulatedAccount.id):\(resource)"
    }

    private func defineReferences(to resource: Resource, addresses: [String: String]) {
        let id = resource.id
        func name(_ property: String) -> String { (try? self.text(of: resource[property])) ?? id }
        switch resource.type {
        case _ where StackTemplate.isTable(resource.entry.value):
            self.stack.tableCount += 1
            guard let table = try? self.templates[self.current].reference(to: resource.entry) else {
                return
            }
            self.define(id + ".StreamArn", as: self.makeARN("dynamodb", "table/\(table)/stream/1"))
        case _ where Self.functionTypes.contains(resource.type):
            var name = name("FunctionName")
            // CloudFormation generates different names for equal logical IDs in two stacks.
            if self.functions[name] != nil { name += "-\(resource.index)" }
            self.functions[name] = resource
            resource.isUsed = false
            // A function's own role often has the ID that SAM would give to the one that it adds.
            if resource.isSAM, resource["Role"] == nil {
                self.defineRole(id + "Role", named: id + "Role", nil)
            }
            self.define(id, as: name)
            for attribute in [".Arn", ".Alias", ".Version"] {
                self.define(id + attribute, as: self.makeARN("lambda", "function:\(name)"))
            }
        case _ where Self.layerTypes.contains(resource.type):
            let arn = self.makeARN("lambda", "layer:\(id):\(resource.index + 1)")
            self.layers[arn] = resource
            resource.isUsed = false
            self.define(id, as: arn)
            self.define(id + ".LayerVersionArn", as: arn)
        case "AWS::SQS::Queue":
            let queue = self.name(of: resource, kind: "Queue")
            let url =
                addresses[self.addResource(.sqs, named: queue, resource)]
                ?? "https://sqs.\(self.region).amazonaws.com/\(EmulatedAccount.id)/\(queue)"
            self.define(id, as: url)
            self.define(id + ".QueueUrl", as: url)
            self.queues[queue] = resource
            self.define(id + ".QueueName", as: queue)
            self.define(id + ".Arn", as: self.makeARN("sqs", queue))
        case "AWS::SNS::Topic":
            let topic = self.name(of: resource, kind: "Topic")
            let arn =
                addresses[self.addResource(.sns, named: topic, resource)]
                ?? self.makeARN("sns", topic)
            self.define(id, as: arn)
            self.define(id + ".TopicArn", as: arn)
            self.define(id + ".TopicName", as: topic)
            self.topics[topic] = resource
        case "AWS::S3::Bucket":
            let bucket = name("BucketName").lowercased()
            _ = self.addResource(.s3, named: bucket, resource)
            self.define(id, as: bucket)
            self.define(id + ".Arn", as: "arn:aws:s3:::\(bucket)")
        case "AWS::Events::EventBus":
            let bus = name("Name")
            _ = self.addResource(.eventbridge, named: bus, resource)
            self.define(id, as: bus)
            self.define(id + ".Name", as: bus)
            self.define(id + ".Arn", as: self.makeARN("events", "event-bus/\(bus)"))
        case Self.roleType: self.defineRole(id, named: name("RoleName"), resource)
        case Self.managedPolicyType: self.definePolicy(resource, named: name("ManagedPolicyName"))
        default: break
        }
    }

    /// Returns the resource's key among the addresses.
    private func addResource(
        _ service: ProvidedResource.Service,
        named name: String,
        _ resource: Resource
    ) -> String {
        let provided = ProvidedResource(service: service, name: name)
        self.stack.resources.append(provided)
        (resource.isUsed, resource.emulatedService) = (true, service.rawValue)
        return provided.key
    }

    private func defineAliases() {
        try? self.forEachResource(ofTypes: ["AWS::Lambda::Alias", "AWS::Lambda::Version"]) {
            guard let target = try? self.text(of: $0["FunctionName"]) else { return }
            let arn =
                target.hasPrefix("arn:") ? target : self.makeARN("lambda", "function:\(target)")
            self.define($0.id, as: arn)
            self.define($0.id + ".AliasArn", as: arn)
        }
    }

    private func defineExports() {
        for index in self.templates.indices {
            self.current = index
            for entry in self.templates[index].root["Outputs"]?.entries ?? [] {
                let output = TemplateValue(entry.value)
                guard let name = try? self.text(of: output["Export"]?["Name"]),
                    let value = try? self.text(of: output["Value"])
                else { continue }
                for other in self.templates.indices where other != index {
                    self.templates[other].define(name, as: value)
                }
            }
        }
    }
}
