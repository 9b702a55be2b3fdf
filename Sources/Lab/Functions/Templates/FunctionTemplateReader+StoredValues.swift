import JSON
import Primitives
import Services
import TableTemplates
import UserText
import YAML

/// Reads secrets and SSM parameters, and resolves the dynamic references to them.
extension FunctionTemplateReader {
    private static let stores: [String: StoredValue.Store] = [
        "AWS::SecretsManager::Secret": .secretsmanager, "AWS::SSM::Parameter": .ssm,
    ]

    /// Defines the references to the values that can be evaluated so far.
    ///
    /// `addresses` has the values of other stacks, by their references. The final call rejects each
    /// value that stays unknown, which is no error because a function may not need it.
    func readStoredValues(addresses: [String: String], isFinal: Bool) {
        for (reference, value) in addresses where reference.hasPrefix("{{resolve:") {
            self.defineEverywhere(reference, as: value)
        }
        self.stack.storedValues = []
        try? self.forEachResource(ofTypes: Array(Self.stores.keys)) { resource in
            guard let store = Self.stores[resource.type] else { return }
            resource.emulatedService = store.rawValue
            do throws(ValueError) {
                self.stack.storedValues.append(try self.readStoredValue(resource, in: store))
            } catch {
                guard isFinal else { return }
                resource.value.reject(because: "it is not created, because " + error.error.message)
            }
        }
        for index in self.templates.indices {
            self.current = index
            for parameter in self.templates[index].root["Parameters"]?.entries ?? []
            where parameter.value["Type"]?.text?.hasPrefix("AWS::SSM::Parameter::Value") == true {
                guard let key = parameter.value["Default"], let name = key.text,
                    let value = try? self.resolve("{{resolve:ssm:\(name)}}", at: key)
                else { continue }
                self.define(parameter.key, as: value)
            }
        }
    }

    private func defineEverywhere(_ name: String, as value: String) {
        for index in self.templates.indices { self.templates[index].define(name, as: value) }
    }

    private func readStoredValue(_ resource: Resource, in store: StoredValue.Store)
        throws(ValueError) -> StoredValue
    {
        // As on AWS, each region's stack generates its own names and passwords.
        let id = resource.id
        let seed = ResourceID(of: "\(self.service.name) \(self.region) \(resource.index) \(id)")
        let name = try self.text(of: resource["Name"]) ?? "\(id)-\(seed.text.prefix(8))"
        var stored = StoredValue(store: store, name: name)
        let prefix = "arn:aws:\(store.rawValue):\(self.region):\(EmulatedAccount.id):"
        switch store {
        case .secretsmanager:
            // An ARN without its random suffix also names a secret that `after-start` creates.
            for key in [id, id + ".Id"] { self.define(key, as: prefix + "secret:" + name) }
            stored.value = try self.resolvingDynamicReferences(in: resource["SecretString"])
            if stored.value == nil {
                stored.value = try self.generateSecret(
                    resource["GenerateSecretString"],
                    seed: seed.low
                )
            }
            for replica in try self.evaluate(resource["ReplicaRegions"])?.elements ?? [] {
                let region = try self.text(of: self.evaluate(replica)?["Region"])
                if let region { stored.replicaRegions.append(region) }
            }
        case .ssm:
            self.define(id, as: name)
            self.define(id + ".Arn", as: prefix + "parameter/" + name.trimmingPrefix("/"))
            guard let value = try self.resolvingDynamicReferences(in: resource["Value"]),
                !value.isEmpty
            else { throw self.makeError(at: resource.value, "it has no Value") }
            stored.value = value
            stored.isList = try self.text(of: resource["Type"]) == "StringList"
            self.define(id + ".Value", as: value)
            self.define(id + ".Type", as: stored.isList ? "StringList" : "String")
        }
        if let value = stored.value { self.defineEverywhere(stored.reference, as: value) }
        return stored
    }

    private func generateSecret(_ node: TemplateValue?, seed: UInt64) throws(ValueError) -> String?
    {
        guard let rules = try self.evaluate(node) else { return nil }
        let excluded = try self.text(of: rules["ExcludeCharacters"]) ?? ""
        var kinds = try self.text(of: rules["IncludeSpace"])?.lowercased() == "true" ? [" "] : []
        for (key, characters) in PasswordRules.kinds
        where try self.text(of: rules[key])?.lowercased() != "true" { kinds.append(characters) }
        let alphabets = kinds.map { Array($0.filter { !excluded.contains($0) }) }
            .filter { !$0.isEmpty }
        guard !alphabets.isEmpty else { throw self.makeError(at: rules, "it allows no character") }
        let length =
            try self.integer(of: rules["PasswordLength"], named: "PasswordLength", in: 1...4_096)
        let password = PasswordRules(length: length ?? 32, alphabets: alphabets).generate(
            seed: seed
        )
        guard let key = try self.text(of: rules["GenerateStringKey"]) else { return password }
        let template = try self.resolvingDynamicReferences(in: rules["SecretStringTemplate"])
        guard var json = try? JSONValue(parsing: Array((template ?? "").utf8)), json.members != nil
        else { throw self.makeError(at: rules, "its SecretStringTemplate is no JSON object") }
        json[key] = .string(password)
        return String(decoding: json.serialized(), as: UTF8.self)
    }

    /// Evaluates a text, and each `{{resolve:...}}` inside it.
    func resolvingDynamicReferences(in node: TemplateValue?) throws(ValueError) -> String? {
        guard let node,
            let text = try self.templates[self.current].readTextWithDynamicReferences(node)
        else { return nil }
        var (result, rest) = ("", text[...])
        while let start = rest.firstRange(of: "{{resolve:")?.lowerBound,
            let end = rest[start...].firstRange(of: "}}")?.upperBound
        {
            result += try rest[..<start] + self.resolve(String(rest[start..<end]), at: node.node)
            rest = rest[end...]
        }
        return result + rest
    }

    /// Returns the value that the user gives a reference, or else that of a template's resource.
    private func resolve(_ reference: String, at node: YAMLNode) throws(ValueError) -> String {
        func lookUp(_ text: String) throws(ValueError) -> String {
            var scalar = node
            scalar.content = .scalar(text)
            return try self.text(of: TemplateValue(scalar)) ?? ""
        }
        do { return try lookUp(reference) } catch {
            let parts = reference.dropLast(2).split(
                separator: ":",
                omittingEmptySubsequences: false
            )
            guard parts.count >= 3 else { throw error }
            // The name follows the service, or the first six parts of a secret's ARN.
            let rest = Array(parts.dropFirst(parts[2] == "arn" ? 8 : 2))
            guard let name = rest.first,
                let value = try? lookUp("{{resolve:\(parts[1]):\(name)}}")
            else { throw error }
            guard rest.count >= 3, !rest[2].isEmpty else { return value }
            guard let member = (try? JSONValue(parsing: Array(value.utf8)))?[String(rest[2])] else {
                throw error
            }
            return member.string ?? String(decoding: member.serialized(), as: UTF8.self)
        }
    }
}
