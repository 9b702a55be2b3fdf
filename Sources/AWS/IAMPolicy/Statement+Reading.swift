extension Statement {
    private static let elements = [
        "Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction", "Resource",
        "NotResource", "Condition",
    ]

    init(_ element: Element, kind: Policy.Kind, hasVariables: Bool) throws(PolicyFault) {
        try element.expectMembers(among: Self.elements)
        self.sid = try Self.sid(element["Sid"], kind: kind)
        self.denies = try Self.denies(effect: element.required("Effect"))
        self.audience = try Self.audience(of: element, kind: kind)

        let actions = try element.either("Action")
        self.actions = try actions.element.oneOrMore().map(Self.action)
        self.excludesActions = actions.isNegated

        let resources = try element.either("Resource")
        self.resources = try resources.element.oneOrMore().map { (resource) throws(PolicyFault) in
            try Self.resource(resource, hasVariables: hasVariables)
        }
        self.excludesResources = resources.isNegated

        var conditions: [Condition] = []
        for (name, block) in try element["Condition"]?.members() ?? [] {
            let test = try ConditionOperator(name, at: block)
            for (key, values) in try block.members() {
                conditions.append(
                    try Condition(test, key: key, values: values, hasVariables: hasVariables)
                )
            }
        }
        self.conditions = conditions
    }

    /// An empty one, which tools write by default, is none.
    private static func sid(_ element: Element?, kind: Policy.Kind) throws(PolicyFault) -> String? {
        guard let element else { return nil }
        let sid = try element.text()
        guard kind == .resource || sid.utf8.allSatisfy(\.isAlphanumeric) else {
            throw element.fault("may have only the letters A to Z, a to z and digits")
        }
        return sid.isEmpty ? nil : sid
    }

    private static func denies(effect: Element) throws(PolicyFault) -> Bool {
        switch try effect.text() {
        case "Allow": return false
        case "Deny": return true
        default: throw effect.fault("must be \"Allow\" or \"Deny\"")
        }
    }

    private static func audience(
        of statement: Element,
        kind: Policy.Kind
    ) throws(PolicyFault) -> Audience? {
        switch kind {
        case .identity:
            guard let named = statement["Principal"] ?? statement["NotPrincipal"] else {
                return nil
            }
            throw named.fault("belongs only in the policy of a resource; leave it out")
        case .resource:
            let (element, isNegated) = try statement.either("Principal")
            return try Audience(element, isNegated: isNegated)
        }
    }

    private static func action(_ element: Element) throws(PolicyFault) -> Pattern {
        let text = try element.text()
        let parts = text.utf8.split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false)
        let isAction =
            parts.count == 2 && !parts[0].isEmpty && !parts[1].isEmpty
            && parts[0].allSatisfy { $0.isAlphanumeric || $0 == UInt8(ascii: "-") }
            && parts[1].allSatisfy { $0.isAlphanumeric || "*?-_".utf8.contains($0) }
        guard isAction || text == "*" else {
            throw element.fault(
                "must be \"*\" or a service and an action, such as \"dynamodb:Get*\""
            )
        }
        return Pattern(tokens: text.utf8.map { Pattern.token(of: $0.lowercased) })
    }

    private static func resource(
        _ element: Element,
        hasVariables: Bool
    ) throws(PolicyFault) -> Template {
        var text = try element.text()
        guard text == "*" || text.utf8.starts(with: "arn:".utf8) else {
            throw element.fault(
                "must be \"*\" or an ARN, such as \"arn:aws:dynamodb:*:*:table/Orders\""
            )
        }
        // IAM completes an ARN that ends early with wildcards.
        let colons = text.utf8.count { $0 == UInt8(ascii: ":") }
        if colons < Pattern.arnColons, text.utf8.last != UInt8(ascii: "*") {
            text += text.utf8.last == UInt8(ascii: ":") ? "*" : ":*"
        }
        let template = try Template(text, at: element, wildcards: true, variables: hasVariables)
        let head = template.head.tokens
        guard
            !template.hasVariables
                || head.count(where: { $0 == Pattern.colon }) >= Pattern.arnColons
        else { throw element.fault("a variable may appear only after the fifth colon of an ARN") }
        return template
    }
}
