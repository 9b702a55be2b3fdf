import JSON
import Topology
import YAML

/// Values of a file as a request has them.
extension TableFileReader {
    /// Members of a mapping that are wanted, as a request has them; others are left out, and told
    /// unless they say nothing of how the table is to be.
    mutating func members(
        _ node: YAMLNode,
        as forms: [String: MemberForm],
        of name: String,
        ignoring ignored: Set<String> = []
    ) -> JSONValue {
        var object: JSONValue = [:]
        guard let node = self.value(node) else { return object }
        for entry in self.entries(node, of: name, under: " in \(name)") ?? [] {
            if let form = forms[entry.key] {
                object[entry.key] = self.json(
                    entry.value,
                    as: form,
                    of: entry.key,
                    ignoring: ignored
                )
            } else if !ignored.contains(entry.key), !self.leftOut.contains(entry.key) {
                self.leftOut.append(entry.key)
            }
        }
        return object
    }

    /// A value as a request has it; nil for one that is absent, or wrong, which is reported.
    mutating func json(
        _ node: YAMLNode,
        as form: MemberForm,
        of name: String,
        ignoring ignored: Set<String> = []
    ) -> JSONValue? {
        guard let node = self.value(node) else { return nil }
        switch (form, node.content) {
        case (.text, .scalar(let text)): return .string(text)
        case (.number, .scalar(let text)) where Int(text) != nil: return .number(text)
        case (.flag, .scalar(let text)) where ["true", "false"].contains(text.lowercased()):
            return .bool(text.lowercased() == "true")
        case (.list(let form), .sequence(let items)):
            var list: [JSONValue] = []
            for item in items {
                if let value = self.json(item, as: form, of: name, ignoring: ignored) {
                    list.append(value)
                }
            }
            return .array(list)
        case (.members(let forms), .mapping):
            return self.members(node, as: forms, of: name, ignoring: ignored)
        default:
            self.refuse(node.line, "\(name) is \(Self.kind(node)); it must be \(form.name)")
            return nil
        }
    }

    /// Reports what makes a table's description less than whole.
    ///
    /// What one thing brings about in many places is told once.
    mutating func refuse(_ line: Int, _ message: String) {
        self.isWhole = false
        guard !self.faults.contains(where: { $0.message == message }) else { return }
        self.report(line, message)
    }

    /// A value behind its function; nil for one that is absent, or not known, which is reported.
    mutating func value(_ node: YAMLNode) -> YAMLNode? {
        do throws(TemplateFunctions.Failure) {
            return try self.functions.value(node)
        } catch {
            self.refuse(error.line, error.message)
            return nil
        }
    }

    /// Reads a member that a table can do without: where it cannot be known it is left out.
    mutating func optional(_ node: YAMLNode?, as form: MemberForm, of name: String) -> JSONValue? {
        guard let node else { return nil }
        let (faults, wasWhole) = (self.faults, self.isWhole)
        self.isWhole = true
        let value = self.json(node, as: form, of: name)
        defer { self.isWhole = wasWhole }
        guard !self.isWhole else { return value }
        self.faults = faults
        self.leftOut.append(name)
        return nil
    }
}
