public import History

/// The acknowledged writes of one key, each with the stamp of the version that it made.
///
/// Names do not do for this: a workload may use one twice, and the answer to a batch tells no
/// stamp. What an answer does not tell is taken from the replicas: the version that they got in its
/// region while the write was under way, and that no other write has made.
public struct AcknowledgedWrites {
    /// Rows of operations, in the order of their invocation.
    public private(set) var known: [(row: UInt32, stamp: HistoryStamp)] = []
    /// Those whose version nobody tells.
    public private(set) var untold: [UInt32] = []

    public init(_ key: Int, _ file: CaseFile) {
        var claimed: Set<HistoryStamp> = []
        var open: [UInt32] = []
        for row in file.operations[key] {
            let operation = file.operation(row)
            guard operation.kind.isWrite, operation.outcome == .ok else { continue }
            if let stamp = file.stamp(of: operation), claimed.insert(stamp).inserted {
                self.known.append((row, stamp))
            } else if operation.stamp == nil {
                open.append(row)
            }
        }
        guard !open.isEmpty else { return }
        let versions = file.applied[key].map(file.decision).filter {
            $0.region == $0.stamp.region && !claimed.contains($0.stamp)
        }
        for row in open {
            let operation = file.operation(row)
            let version = versions.first {
                $0.region == operation.region && !claimed.contains($0.stamp)
                    && ($0.time ?? 0) >= operation.invokedAt
                    && ($0.time ?? .max) <= operation.returnedAt
            }
            if let version {
                claimed.insert(version.stamp)
                self.known.append((row, version.stamp))
            } else if operation.kind != .delete {
                // To delete what is not there makes no version.
                self.untold.append(row)
            }
        }
        self.known.sort { $0.row < $1.row }
    }
}
