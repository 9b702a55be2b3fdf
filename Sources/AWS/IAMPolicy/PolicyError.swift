/// An error in a policy document.
public struct PolicyError: Error, Equatable, Sendable {
    /// The location, such as `Statement[1].Condition`, and the expected form.
    public let message: String

    init(at path: String, _ text: String) { self.message = "\(path): \(text)" }
}
