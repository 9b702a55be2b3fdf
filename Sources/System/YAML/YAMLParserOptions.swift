/// The allowed features and size limits for one kind of YAML file.
public struct YAMLParserOptions: Sendable {
    /// The kind of file, for messages.
    public var subject: String
    public var bytesMax = 1 << 20
    /// Levels of lists and mappings inside one another; a topology needs five.
    public var depthMax = 12
    public var nodesMax = 20_000
    /// Whether tags are functions, so that `!Ref x` is read as `{Ref: x}`; otherwise they are
    /// rejected.
    public var hasFunctions = false
    /// Whether anchors, aliases and merge keys are allowed; an alias counts as its expansion.
    public var hasAliases = false

    public static let topology = YAMLParserOptions(subject: "topology")

    /// CloudFormation takes templates of a mebibyte.
    public static let template = YAMLParserOptions(
        subject: "template",
        depthMax: 64,
        nodesMax: 200_000,
        hasFunctions: true,
        hasAliases: true
    )

    /// The long form of a function's tag: `Ref` of `!Ref`, `Fn::Sub` of `!Sub`.
    ///
    /// Nil for tags that only say what a value is, such as `!!str`: all values are texts here.
    static func intrinsicFunctionName(forTag tag: String) -> String? {
        guard tag.first == "!", tag.count > 1 else { return nil }
        let name = String(tag.dropFirst())
        return ["Ref", "Condition"].contains(name) ? name : "Fn::" + name
    }
}
