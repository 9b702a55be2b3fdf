public import CommandKit

/// Records the last start or stop number seen in each node's data, in the file `starts`.
///
/// A node rejects data with a lower number. Only numbers seen on a serving disk are recorded, so a
/// node that missed a start is accepted, and a lost or stale ledger rejects no node.
public struct NodeBootCounters {
    private let directory: ClusterDirectory
    private var numbers: [String: UInt32] = [:]

    public init(_ directory: ClusterDirectory) {
        self.directory = directory
        let text = String(decoding: (try? Files.read(directory.starts)) ?? [], as: UTF8.self)
        for words in text.split(separator: "\n").map({ $0.split(separator: " ") })
        where words.count == 2 {
            self.numbers[String(words[0])] = UInt32(words[1])
        }
    }

    /// Returns a node's recorded number; zero if unknown.
    public func lastBootCounter(of node: String) -> UInt32 { self.numbers[node] ?? 0 }

    /// Whether a node's data are of an earlier start than its last one.
    public func hasStaleData(_ node: String) -> Bool {
        self.storedBootCounter(of: node).map { $0 < self.lastBootCounter(of: node) } ?? false
    }

    /// Records the numbers currently stored in these nodes' data.
    public mutating func recordBootCounters(_ nodes: [String]) {
        let former = self.numbers
        for node in nodes {
            if let number = self.storedBootCounter(of: node) { self.numbers[node] = number }
        }
        guard self.numbers != former else { return }
        let text = self.numbers.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)\n" }
        // A failed write only weakens the check at the next start.
        try? Files.write(Array(text.joined().utf8), to: self.directory.starts)
    }

    private func storedBootCounter(of node: String) -> UInt32? {
        Self.storedBootCounter(in: self.directory.dataDirectory(node))
    }

    /// Reads the start number from a node's data directory.
    public static func storedBootCounter(in data: String) -> UInt32? {
        let bytes = try? Files.read(data + "/start")
        guard let bytes, bytes.last == 0x0A else { return nil }
        return UInt32(String(decoding: bytes.dropLast(), as: UTF8.self))
    }
}
