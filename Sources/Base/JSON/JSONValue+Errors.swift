/// An error's answer, as the JSON protocols of AWS have it.
extension JSONValue {
    /// The name of the error, without its namespace; nil for an answer that is none.
    public var errorName: String? {
        self["__type"]?.string.map { String($0.split(separator: "#").last ?? "") }
    }

    /// What the error says; a service's front end spells it `Message`.
    public var errorMessage: String? { self["message"]?.string ?? self["Message"]?.string }
}
