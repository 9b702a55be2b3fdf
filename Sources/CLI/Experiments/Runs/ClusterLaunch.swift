/// The settings of an `atoll up` that runs as a child process, with empty tables.
struct ClusterLaunch {
    var topologyFile: String
    var name: String
    /// The cluster's `ATOLL_DIR`.
    var root: String
    /// The file that receives the supervisor's output.
    var log: String
    /// The folder for the history, which is written only if `isRecorded` is set.
    var record: String
    var isRecorded = true
    var isImmediate: Bool
    /// The offset at which the search for free ports starts.
    var firstPortOffset: Int

    func arguments(portOffset: Int) -> [String] {
        var words = [
            "up", self.topologyFile, "--cluster", self.name, "--fresh", "--port-offset",
            "\(portOffset)", "--die-with-parent",
        ]
        if self.isRecorded { words += ["--record", self.record] }
        if self.isImmediate { words.append("--immediate") }
        return words
    }
}
