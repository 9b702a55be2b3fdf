public import CommandKit

extension ClusterError {
    /// Extracts the error of a failed background start from its output.
    public static func failedStart(_ output: String, log: String) -> ClusterError {
        var text = output
        while text.last?.isWhitespace == true { text.removeLast() }
        let sign = "atoll: "
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        guard let start = lines.lastIndex(where: { $0.hasPrefix(sign) }) else {
            return ClusterError(
                "the cluster did not start" + (text.isEmpty ? "" : ": " + text),
                hint: "Its log: \(log)"
            )
        }
        // These lines include the hint.
        let error = lines[start...].joined(separator: "\n").dropFirst(sign.count)
        return ClusterError(String(error), hint: "")
    }
}
