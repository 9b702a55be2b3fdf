import CommandKit
import Topology
import YAML

extension PlanReader {
    private static let probeKeys = [
        "url", "command", "method", "body", "headers", "status", "rate", "timeout", "wait",
    ]

    /// Reads the key `probe`: a URL, a command, or a mapping with one of them and settings.
    mutating func probe(_ node: YAMLNode?) -> ProbePlan? {
        guard let node else { return nil }
        var line = node.line
        do throws(LineError) {
            guard case .mapping = node.content else {
                let allowed = "a URL, a command or a mapping"
                guard let text = self.text(node, of: "probe", allowed: allowed) else { return nil }
                return ProbePlan(try ProbePlan.target(text))
            }
            guard let fields = self.fields(node, of: "probe", known: Self.probeKeys) else {
                return nil
            }
            line = fields["url"]?.line ?? line
            guard var probe = try self.probeWithTarget(fields) else { return nil }
            for (setting, text, settingLine) in self.probeSettings(fields) {
                do { try probe.set(setting, to: text) } catch { self.report(settingLine, error.message) }
            }
            try probe.check()
            return probe
        } catch {
            self.report(line, error.message)
            return nil
        }
    }

    private mutating func probeWithTarget(_ fields: YAMLFields) throws(LineError) -> ProbePlan? {
        guard (fields["url"] == nil) != (fields["command"] == nil) else {
            throw LineError(message: "probe needs exactly one of url and command")
        }
        if let url = self.text(fields["url"], of: "url", allowed: "a URL") {
            return ProbePlan(.url(try ProbeURL(url)))
        }
        return self.text(fields["command"], of: "command", allowed: "a command")
            .map { ProbePlan(.command($0)) }
    }

    private mutating func probeSettings(_ fields: YAMLFields)
        -> [(setting: ProbePlan.Setting, text: String, line: Int)]
    {
        var settings: [(setting: ProbePlan.Setting, text: String, line: Int)] = []
        for setting in ProbePlan.Setting.allCases where setting != .header {
            guard let node = fields[setting.rawValue] else { continue }
            var nodes = [node]
            if setting == .status, case .sequence(let items) = node.content { nodes = items }
            let allowed = setting == .body ? "a string; put JSON in single quotes" : "a value"
            let texts = nodes.compactMap { self.text($0, of: setting.rawValue, allowed: allowed) }
            guard texts.count == nodes.count else { continue }
            settings.append((setting, texts.joined(separator: ","), node.line))
        }
        let headers = fields["headers"].flatMap {
            self.entries($0, of: "headers", under: " under headers")
        }
        for entry in headers ?? [] {
            let name = "header \(Self.quoted(entry.key))"
            guard let value = self.text(entry.value, of: name, allowed: "a string") else {
                continue
            }
            settings.append((.header, "\(entry.key): \(value)", entry.line))
        }
        return settings
    }
}

extension ProbePlan {
    /// Returns the file's probe with the command line's options applied; nil if there is none.
    static func of(_ command: ParsedCommand, file: ProbePlan?) throws(UsageError) -> ProbePlan? {
        let hint = "For example: --probe http://localhost:8080/orders --probe-method POST"
        do throws(LineError) {
            var result = file
            if let text = command.value("--probe") {
                let target = try self.target(text)
                result = file ?? ProbePlan(target)
                result?.target = target
                result?.directory = Files.currentDirectory
            }
            guard var probe = result else {
                guard let option = self.options.first(where: command.has) else { return nil }
                throw LineError(message: "\(option) needs --probe")
            }
            for setting in Setting.allCases {
                for text in command.values(setting.option) { try probe.set(setting, to: text) }
            }
            try probe.check()
            return probe
        } catch {
            throw UsageError(error.message, hint: hint)
        }
    }
}
