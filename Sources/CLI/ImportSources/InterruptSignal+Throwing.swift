public import CommandKit

extension InterruptSignal {
    /// Throws if the user has interrupted; use it only before anything has changed.
    public static func throwIfReceived() throws(ClusterError) {
        if self.wasReceived { throw ClusterError("interrupted", hint: "Nothing has changed.") }
    }
}
