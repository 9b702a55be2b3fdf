import YAML

/// Translates the policies that a role holds itself.
extension TerraformStack {
    func completeRole(_ role: Resource, _ properties: inout [String: Value]) {
        self.resolver.markTranslated(["inline_policy"], of: role)
        let unknown = Value.text(self.resolver.makeReference(role.id + ".inline_policy"))
        // A state has one empty block for a role without such policies.
        let texts = self.resolver.arguments("policy", ofBlocks: "inline_policy", in: role)
            .filter { $0.text != "" }
        properties["Policies"] = .list(
            texts.map { .map(["PolicyDocument": $0.text == nil ? unknown : self.parse($0)]) }
        )
    }
}

extension TerraformResolver {
    /// Returns the JSON of an `aws_iam_policy_document` that is read only during apply.
    ///
    /// It is unknown unless each statement consists of an effect, actions and resources.
    func encodePolicyDocument(_ document: Resource) -> Value {
        for name in ["source_policy_documents", "override_policy_documents"] {
            guard case .null = self.argument([name], of: document, isLink: false) else {
                return .unknown
            }
        }
        let written = self.file.blocks[Address(document.id).names]?["expressions"]
        let blocks = [document.values, written].flatMap { $0?["statement"]?.elements ?? [] }
        for name in ["condition", "not_actions", "not_resources"]
        where blocks.contains(where: { $0[name]?.isSet == true }) {
            return .unknown
        }
        let (effects, actions, resources) = (
            self.arguments("effect", ofBlocks: "statement", in: document),
            self.arguments("actions", ofBlocks: "statement", in: document),
            self.arguments("resources", ofBlocks: "statement", in: document)
        )
        guard effects.count == actions.count, actions.count == resources.count else {
            return .unknown
        }
        let statements = effects.indices.map { index in
            var effect = effects[index]
            if case .null = effect { effect = .text("Allow") }
            return Value.map([
                "Effect": effect, "Action": actions[index], "Resource": resources[index],
            ])
        }
        return self.encodeText(
            .map(["Version": .text("2012-10-17"), "Statement": .list(statements)])
        )
    }
}
