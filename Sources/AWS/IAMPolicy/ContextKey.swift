/// A key of a condition or variable, classified once when the policy is read.
///
/// Keys are equal in whichever case they are written, and so are their tags.
public struct ContextKey: Equatable, Sendable {
    /// The keys that follow from the principal and the question.
    enum Own: String {
        case username = "aws:username"
        case userID = "aws:userid"
        case principalARN = "aws:principalarn"
        case principalAccount = "aws:principalaccount"
        case principalType = "aws:principaltype"
        case principalTag = "aws:principaltag"
        case resourceAccount = "aws:resourceaccount"
    }

    /// In lower case, and of a key of tags only up to the `/`: `aws:resourcetag`.
    public let name: String
    /// What follows the `/` in a key of tags, as written.
    public let tag: String?
    let own: Own?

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
        self.own = Own(rawValue: self.name)
    }

    /// Whether this is about a tag of that key.
    public func names(tag key: String) -> Bool { self.tag?.equalsIgnoringCase(key) ?? false }

    public static func == (lhs: Self, rhs: Self) -> Bool {
        lhs.name.hasBytes(of: rhs.name) && (rhs.tag.map(lhs.names(tag:)) ?? (lhs.tag == nil))
    }
}
