import UserText
public import YAML

/// A node of a template that records what its reader did with it.
///
/// A scalar counts as applied once the reader has taken its text. Whatever the reader never took is
/// found afterwards by ``StackTemplate/findUnappliedSettings(in:)``, so the reader needs no list of
/// the properties that it lacks.
public final class TemplateValue {
    public struct Member {
        public let key: String
        public let value: TemplateValue
    }

    /// The reader's explicit decision, which holds for all that the value contains.
    enum Decision {
        /// The value has no effect on this run, as with a disabled event.
        case irrelevant
        /// The reader understood the value, and cannot apply it for this reason.
        case unsupported(String)
    }

    public let node: YAMLNode
    private(set) var decision: Decision?
    /// Whether the reader has evaluated the value, or taken its text.
    var isRead = false
    /// Whether another value took its place somewhere, as a property does for one of `Globals`.
    private(set) var isOverridden = false
    /// The error of the latest evaluation; references may get their values in a later pass.
    var failure: String?
    /// The list or mapping that the value's intrinsic function or variable yields.
    var result: TemplateValue?

    public private(set) lazy var entries: [Member] = self.node.entries.map {
        Member(key: $0.key, value: TemplateValue($0.value, line: $0.line))
    }
    public private(set) lazy var elements: [TemplateValue] = self.node.elements.map {
        TemplateValue($0)
    }
    /// The line of the value's key, or else of the value.
    public let line: Int

    public init(_ node: YAMLNode, line: Int? = nil) {
        self.node = node
        self.line = line ?? node.line
    }

    public subscript(key: String) -> TemplateValue? { self.entries.first { $0.key == key }?.value }

    /// The text of a scalar, as written.
    public var text: String? {
        guard let text = self.node.text else { return nil }
        self.isRead = true
        return text
    }

    public var isMapping: Bool { if case .mapping = self.node.content { true } else { false } }

    /// Whether the value is written as a call of an intrinsic function.
    public var isIntrinsic: Bool { self.node.call != nil }

    /// Records that the value has no effect on this run.
    public func dismiss() { self.decision = .irrelevant }

    /// Records that the value cannot be applied.
    public func reject(because reason: String) { self.decision = .unsupported(reason) }

    public func markOverridden() { self.isOverridden = true }
}

extension StackTemplate {
    /// Evaluates a value, but not its members or elements; null and `AWS::NoValue` yield nil.
    public mutating func read(_ value: TemplateValue?) throws(ValueError) -> TemplateValue? {
        guard let value else { return nil }
        (value.isRead, value.failure) = (true, nil)
        let evaluated: YAMLNode?
        do { evaluated = try self.evaluate(value.node) } catch {
            value.failure = error.error.message
            throw error
        }
        guard let evaluated else { return nil }
        guard evaluated.text == nil else { return TemplateValue(evaluated) }
        guard value.node.isComputed else { return value }
        // The reader may come back, and its earlier reads of the result must still count.
        if value.result?.node != evaluated { value.result = TemplateValue(evaluated) }
        return value.result
    }

    /// Returns an error about a value, which also counts as unapplied if the reader goes on.
    public func makeError(about value: TemplateValue, _ message: String, hint: String = "")
        -> ValueError
    {
        value.failure = message
        return self.makeError(at: value.node, message, hint: hint)
    }

    /// Reads a text but not its dynamic references, whose names may come from functions.
    public mutating func readTextWithDynamicReferences(_ value: TemplateValue) throws(ValueError)
        -> String?
    {
        (value.isRead, value.failure) = (true, nil)
        do { return try self.textWithDynamicReferences(of: value.node) } catch {
            value.failure = error.error.message
            throw error
        }
    }
}

extension YAMLNode {
    /// Whether a node that yields a list or a mapping is a variable or an intrinsic function.
    fileprivate var isComputed: Bool { self.text != nil || self.call != nil }
}
