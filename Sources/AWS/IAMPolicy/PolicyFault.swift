/// Why a document is no policy.
public struct PolicyFault: Error, Equatable, Sendable {
    /// Says where, such as `Statement[1].Condition`, and what would be right.
    public let message: String

    init(at place: String, _ text: String) { self.message = "\(place): \(text)" }
}
