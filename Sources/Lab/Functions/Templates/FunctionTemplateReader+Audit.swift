import Services
import TableTemplates
import YAML

/// Lists what the other readers left out, once they have all finished.
extension FunctionTemplateReader {
    /// The resources whose contents Atoll cannot see; a macro's output has no type.
    private static let opaqueTypes = [
        "AWS::CloudFormation::Stack", "AWS::Serverless::Application", "",
    ]
    /// The APIs that SAM adds by itself.
    private static let implicitAPIs = ["ServerlessRestApi", "ServerlessHttpApi"]

    /// Records that the current template's `Globals` of a kind apply to something that runs.
    func useGlobals(of kind: String) {
        guard let value = self.globals[self.current]?[kind],
            !self.usedParts.contains(where: { $0.part.value === value })
        else { return }
        let (type, name) = ("AWS::Serverless::" + kind, "Globals." + kind)
        self.usedParts.append((self.current, .init(value, type: type, name: name)))
    }

    func auditTemplates() {
        for resource in self.resources {
            self.current = resource.index
            if StackTemplate.isTable(resource.entry.value) {
                self.rejectPolicies(ofTable: resource)
            }
            guard let isUsed = resource.isUsed else { continue }
            if isUsed, resource.type == Self.functionTypes[0] { self.useGlobals(of: "Function") }
            var part =
                StackTemplate.AuditedPart(resource.value, type: resource.type, name: resource.id)
            part.isUsed = isUsed
            for var setting in self.templates[resource.index].findUnappliedSettings(in: part) {
                setting.emulatedService = resource.emulatedService
                self.stack.unappliedSettings.append(setting)
            }
        }
        for (index, part) in self.usedParts {
            self.stack.unappliedSettings += self.templates[index].findUnappliedSettings(in: part)
        }
        self.listOtherResources()
        for template in self.templates { self.listOtherParts(of: template) }
    }

    /// A table's policy can deny what a role allows, and allow what it does not.
    private func rejectPolicies(ofTable table: Resource) {
        let owners = [table.properties] + (table["Replicas"]?.elements ?? [])
        for policy in owners.compactMap({ $0?["ResourcePolicy"] }) {
            policy.reject(because: "Atoll does not apply it to functions")
        }
        table.isUsed = false
    }

    /// Reports each resource without a reader if it refers to one that runs, and else omits it.
    private func listOtherResources() {
        // Nothing but a call to a bucket depends on it, and a role only receives permissions.
        let running = self.resources.filter {
            $0.isUsed != nil && $0.type != "AWS::S3::Bucket" && !$0.type.hasPrefix("AWS::IAM::")
                && !self.isSkipped($0)
        }
        let ids = Set(running.map(\.id) + Self.implicitAPIs)
        var omitted: [String: [String]] = [:]
        for resource in self.resources
        where resource.isUsed == nil && !HarmlessSettings.containsResource(ofType: resource.type) {
            let references = Self.findReferences(in: resource.entry.value)
            guard Self.opaqueTypes.contains(resource.type) || !ids.isDisjoint(with: references)
            else {
                omitted[resource.type, default: []].append(resource.id)
                continue
            }
            var setting = UnappliedSetting(
                resource.id,
                in: self.templates[resource.index].path,
                line: resource.entry.line,
                reason: UnappliedSetting.resourceReason
            )
            setting.resourceType = resource.type.isEmpty ? nil : resource.type
            self.stack.unappliedSettings.append(setting)
        }
        for (type, ids) in omitted.sorted(by: { $0.key < $1.key }) {
            let name = type.trimmingPrefix("AWS::")
            self.omit(ids.count == 1 ? "\(name) \(ids[0])" : "\(ids.count) × \(name)")
        }
    }

    /// Returns the logical IDs in all calls of `Ref`, `Fn::GetAtt` and `Fn::Sub`.
    private static func findReferences(in node: YAMLNode) -> [String] {
        node.elements.flatMap(self.findReferences)
            + node.entries.flatMap { entry -> [String] in
                let text = (entry.value.elements.first ?? entry.value).text ?? ""
                let names: [Substring] =
                    switch entry.key {
                    case "Ref", "Fn::GetAtt": [text[...]]
                    case "Fn::Sub": Array(text.split(separator: "{").dropFirst())
                    default: []
                    }
                // The function that implements a custom resource runs only in a deployment.
                return entry.key == "ServiceToken"
                    ? []
                    : names.map { String($0.prefix { $0 != "." && $0 != "}" }) }
                        + self.findReferences(in: entry.value)
            }
    }

    private func listOtherParts(of template: StackTemplate) {
        self.stack.unappliedSettings += template.otherUnappliedSettings
        for part in template.omissions { self.omit(part) }
        for region in template.otherRegions.subtracting(self.service.regions).sorted() {
            self.omit("the resources in \(region)")
        }
        guard let transform = template.root["Transform"] else { return }
        for node in [transform] + transform.elements {
            guard let name = node.text, !name.hasPrefix("AWS::") else { continue }
            let reason = "Atoll does not run macros"
            self.stack.unappliedSettings.append(
                .init("Transform." + name, in: template.path, line: node.line, reason: reason)
            )
        }
    }
}
