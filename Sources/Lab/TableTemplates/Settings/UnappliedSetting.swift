import UserText

/// A part of a template that can change a verdict, and that a run does not apply.
///
/// It excludes a PASS until the experiment accepts it under `ignore`.
public struct UnappliedSetting: Equatable, Sendable {
    /// The resource's ID and the property's path, such as `Work.VpcConfig`.
    public var name: String
    /// The name of the template's file, without its folder.
    public var file: String
    public var line: Int
    public var reason: String
    /// The resource's type, if the whole resource does not run.
    public var resourceType: String?
    /// The emulated service, such as `sqs`, without which no run uses the resource.
    public var emulatedService: String?

    public static let defaultReason = "Atoll does not apply it"
    public static let resourceReason = "Atoll does not run this type of resource"

    public init(_ name: String, in path: String, line: Int, reason: String = Self.defaultReason) {
        self.name = name
        self.file = String(path.split(separator: "/").last ?? "")
        self.line = line
        self.reason = reason
    }

    /// Returns whether an entry of `ignore` is a name, or some adjacent parts of it.
    public static func accepts(_ entries: [String], name: String) -> Bool {
        let dotted = ".\(name)."
        return entries.contains { dotted.contains(".\($0).") }
    }

    public func isAccepted(by entries: [String]) -> Bool {
        Self.accepts(entries, name: self.name) || self.resourceType.map(entries.contains) == true
    }

    /// The place, the name and the reason, escaped for a terminal.
    public var text: String {
        let type = self.resourceType.map { " (\($0))" } ?? ""
        let text = "\(self.file):\(self.line): \(self.name)\(type): \(self.reason)"
        return TextEscaper.escapeForTerminal(text, max: 600)
    }

    /// Removes the repetitions that regions cause, and sorts the rest by their places.
    public static func removingDuplicates(_ settings: [UnappliedSetting]) -> [UnappliedSetting] {
        var seen: Set<String> = []
        return settings.filter { seen.insert("\($0.file):\($0.line):\($0.name)").inserted }
            .sorted { ($0.file, $0.line, $0.name) < ($1.file, $1.line, $1.name) }
    }

    /// Returns entries for `ignore` that accept all the settings.
    ///
    /// One entry stands for the same property of several resources, or for their common type.
    public static func suggestEntries(for settings: [UnappliedSetting]) -> [String] {
        func kind(of setting: UnappliedSetting) -> String {
            setting.resourceType ?? String(setting.name.split(separator: ".").last ?? "")
        }
        let namesByKind = Dictionary(grouping: settings, by: kind).mapValues { Set($0.map(\.name)) }
        var seen: Set<String> = []
        return settings.map { namesByKind[kind(of: $0)] == [$0.name] ? $0.name : kind(of: $0) }
            .filter { seen.insert($0).inserted }
    }
}
