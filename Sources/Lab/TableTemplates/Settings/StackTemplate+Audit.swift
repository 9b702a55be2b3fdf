import YAML

/// Finds the values of a resource that its reader has neither applied nor dismissed.
extension StackTemplate {
    /// A resource, or another part of a template that has its own list of harmless settings.
    public struct AuditedPart {
        public var value: TemplateValue
        public var type: String
        /// The start of the name of each of its settings.
        public var name: String
        /// The path of `value` within its type, if it is not the whole resource.
        public var path: [String] = []
        /// The file that has the value, if it is not the template.
        public var file: String?
        /// Whether the run uses the part; if not, only the reader's rejections count.
        public var isUsed = true

        public init(_ value: TemplateValue, type: String, name: String) {
            self.value = value
            self.type = type
            self.name = name
        }
    }

    private struct Findings {
        var settings: [UnappliedSetting] = []
        /// Whether no part of the value has an effect, so that one name can stand for all.
        var isWhollyUnread = true
    }

    public mutating func findUnappliedSettings(in part: AuditedPart) -> [UnappliedSetting] {
        self.audit(part.value, at: part.path, of: part, isProperty: !part.path.isEmpty).settings
    }

    /// `path` has the keys above the value, without `Properties` and without positions in lists.
    private mutating func audit(
        _ value: TemplateValue,
        at path: [String],
        of part: AuditedPart,
        isProperty: Bool
    ) -> Findings {
        let file = part.file ?? self.path
        func found(_ reason: String, isWhollyUnread: Bool = false) -> Findings {
            let name = ([part.name] + path).joined(separator: ".")
            let setting = UnappliedSetting(name, in: file, line: value.line, reason: reason)
            return Findings(settings: [setting], isWhollyUnread: isWhollyUnread)
        }
        let nothing = Findings(isWhollyUnread: false)
        switch value.decision {
        case .irrelevant: return nothing
        case .unsupported(let reason): return found(reason)
        case nil: break
        }
        guard part.isUsed else { return self.auditContents(of: value.result ?? value, path, part) }
        guard !HarmlessSettings.contains(path, of: part.type) else { return nothing }
        if let failure = value.failure { return found(failure) }
        let wasRead = value.isRead
        guard wasRead || !value.isOverridden else { return nothing }
        let unread = found(UnappliedSetting.defaultReason, isWhollyUnread: true)
        let evaluated: TemplateValue?
        do { evaluated = try self.read(value) } catch { return wasRead ? nothing : unread }
        guard let evaluated else { return Findings() }
        if let text = evaluated.node.text {
            let isHarmless = HarmlessSettings.contains(path, of: part.type, value: text)
            return wasRead || isHarmless ? nothing : text.isEmpty ? Findings() : unread
        }
        // A decision may be about the result of the value's function.
        guard evaluated === value else {
            evaluated.isRead = evaluated.isRead || wasRead
            return self.audit(evaluated, at: path, of: part, isProperty: isProperty)
        }
        let contents = self.auditContents(of: value, path, part)
        let isOneSetting = isProperty && contents.isWhollyUnread && !contents.settings.isEmpty
        return isOneSetting && !wasRead ? unread : contents
    }

    private mutating func auditContents(
        of value: TemplateValue,
        _ path: [String],
        _ part: AuditedPart
    ) -> Findings {
        var all = Findings()
        func add(_ findings: Findings) {
            all.settings += findings.settings
            all.isWhollyUnread = all.isWhollyUnread && findings.isWhollyUnread
        }
        for element in value.elements {
            add(self.audit(element, at: path, of: part, isProperty: true))
        }
        for entry in value.entries {
            let isProperty = entry.key != "Properties"
            let inner = isProperty ? path + [entry.key] : path
            add(self.audit(entry.value, at: inner, of: part, isProperty: isProperty))
        }
        return all
    }
}
