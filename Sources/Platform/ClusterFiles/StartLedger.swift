public import CommandKit

/// The number of its last start, or stop, that each node's data were seen with: the file `starts`.
///
/// A node refuses data with a smaller one. Only what was seen on a disk that served is entered, so
/// a node that missed a start is let in, and a ledger that is lost or old refuses nobody.
public struct StartLedger {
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

    /// Zero where none is known.
    public func last(of node: String) -> UInt32 { self.numbers[node] ?? 0 }

    /// Whether a node's data are of an earlier start than its last one.
    public func isBehind(_ node: String) -> Bool {
        self.number(of: node).map { $0 < self.last(of: node) } ?? false
    }

    /// Enters what the data of these nodes say now.
    public mutating func note(_ nodes: [String]) {
        let former = self.numbers
        for node in nodes {
            if let number = self.number(of: node) { self.numbers[node] = number }
        }
        guard self.numbers != former else { return }
        let text = self.numbers.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)\n" }
        // Without it the next start is only less suspicious.
        try? Files.write(Array(text.joined().utf8), to: self.directory.starts)
    }

    private func number(of node: String) -> UInt32? {
        Self.number(in: self.directory.dataDirectory(node))
    }

    /// What a node's data directory says of itself.
    public static func number(in data: String) -> UInt32? {
        let bytes = try? Files.read(data + "/start")
        guard let bytes, bytes.last == 0x0A else { return nil }
        return UInt32(String(decoding: bytes.dropLast(), as: UTF8.self))
    }
}
