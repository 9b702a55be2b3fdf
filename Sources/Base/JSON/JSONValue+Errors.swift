/// Accessors for an error response in AWS's JSON protocols.
extension JSONValue {
    /// The error's name without its namespace, or nil if the response is not an error.
    public var errorName: String? {
        self["__type"]?.string.map { String($0.split(separator: "#").last ?? "") }
    }

    /// The error's message, which AWS front ends spell `Message`.
    public var errorMessage: String? { self["message"]?.string ?? self["Message"]?.string }
}
