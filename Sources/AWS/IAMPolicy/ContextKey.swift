/// A condition or variable key, classified once when the policy is parsed.
///
/// Keys and their tag names are case-insensitive.
public struct ContextKey: Equatable, Sendable {
    /// The keys that the principal and the query determine.
    enum BuiltInKey: String {
        case username = "aws:username"
        case userID = "aws:userid"
        case principalARN = "aws:principalarn"
        case principalAccount = "aws:principalaccount"
        case principalType = "aws:principaltype"
        case principalTag = "aws:principaltag"
        case resourceAccount = "aws:resourceaccount"
    }

    /// The lowercase name, which for a tag key ends before the `/`, as in `aws:resourcetag`.
    public let name: String
    /// The part of a tag key after the `/`, in its original case.
    public let tag: String?
    let builtIn: BuiltInKey?

    public init(_ text: String) {
        let head = text.utf8.prefix { $0 != UInt8(ascii: "/") }
        let family = String(decoding: head, as: UTF8.self).lowercased()
        // The keys of identity providers have slashes too.
        if head.count < text.utf8.count, family.hasSuffix("tag") {
            self.name = family
            self.tag = String(decoding: text.utf8.dropFirst(head.count + 1), as: UTF8.self)
        } else {
            self.name = text.lowercased()
            self.tag = nil
        }
        self.builtIn = BuiltInKey(rawValue: self.name)
    }

    /// Returns whether this key refers to the given tag.
    public func matches(tag key: String) -> Bool { self.tag?.equalsIgnoringCase(key) ?? false }

    public static func == (lhs: Self, rhs: Self) -> Bool {
        lhs.name.equalsBytes(of: rhs.name) && (rhs.tag.map(lhs.matches(tag:)) ?? (lhs.tag == nil))
    }
}
