import Foundation
import HTTP
import JSON
import Primitives

/// One way in from the outside: bytes go to a parser, and what comes out is held to its promises.
package struct Harness: Sendable {
    package let name: String
    /// The folders of `Sources` whose string literals make the fuzzer's dictionary.
    package let targets: String
    /// Throws if the input is refused, which is fine; a broken promise stops the process.
    package let run: @Sendable ([UInt8]) throws -> Void
    private let golden: [String]

    package static let all = Array(
        [
            Self.wire, Self.router, Self.requests, Self.doors, Self.services, Self.files,
            Self.commands, Self.applications,
        ].joined()
    )

    /// The samples of the `golden` files of `Tests/Formats` are seeds too.
    init(
        _ name: String,
        _ targets: String,
        golden: [String] = [],
        _ run: @escaping @Sendable ([UInt8]) throws -> Void
    ) {
        (self.name, self.targets, self.golden, self.run) = (name, targets, golden, run)
    }

    /// Good inputs, from `Seeds/NAME.txt`.
    ///
    /// Each line is one, and an indented line continues it behind a line feed. `%0D` is a byte, a
    /// line that begins with `hex ` is all in hexadecimal, and one with `# ` is a comment.
    package var seeds: [[UInt8]] {
        let text = string(Self.files(in: "Fuzzing/Seeds") { $0 == self.name + ".txt" }.joined())
        let lines = text.replacingOccurrences(of: "\n  ", with: "%0A").split(separator: "\n")
        let own = lines.filter { !$0.hasPrefix("# ") }.map { line in
            if line.hasPrefix("hex ") { return Self.bytes(hex: line.utf8.dropFirst(4)) }
            let parts = line.utf8.split(separator: 0x25, omittingEmptySubsequences: false)
            return parts[0]
                + parts[1...].flatMap { Self.bytes(hex: $0.prefix(2)) + $0.dropFirst(2) }
        }
        return own + Set(self.golden.flatMap(Self.samples))
    }

    /// Inputs that once broke something: the files `Finds/NAME.WHAT`, as the fuzzer left them.
    package var finds: [[UInt8]] {
        Self.files(in: "Fuzzing/Finds") { $0.hasPrefix(self.name + ".") }
    }

    /// The lines of all formats' files of a name.
    static func samples(_ name: String) -> [[UInt8]] {
        self.files(in: "Formats") { $0.hasSuffix("/\(name).txt") }
            .flatMap { $0.split(separator: 0x0A).map(self.bytes) }
    }

    private static func files(in folder: String, where isWanted: (String) -> Bool) -> [[UInt8]] {
        let path = URL(fileURLWithPath: #filePath + "/../../" + folder).standardized.path
        let names = (try? FileManager.default.subpathsOfDirectory(atPath: path)) ?? []
        return names.filter(isWanted).sorted().map {
            Array(FileManager.default.contents(atPath: path + "/" + $0) ?? Data())
        }
    }

    private static func bytes(hex: some Sequence<UInt8>) -> [UInt8] {
        let digits = hex.compactMap(HexDigit.parse)
        return stride(from: 1, to: digits.count, by: 2).map {
            UInt8(digits[$0 - 1] << 4 | digits[$0])
        }
    }
}

struct Refused: Error {}

func need<Value>(_ value: Value?) throws -> Value {
    guard let value else { throw Refused() }
    return value
}

/// Stops the process, as a trap would, unless a promise is kept; to throw is to break it.
func hold(_ promise: String, _ isKept: () throws -> Bool) {
    guard (try? isKept()) == true else { fatalError("broken: " + promise) }
}

/// What a reader of a stream makes of it, which must not depend on how it is cut.
///
/// `read` gets the pieces, and notes what it finds until it throws.
@discardableResult
func howeverCut<Found: Equatable>(
    _ input: [UInt8],
    _ read: ([[UInt8]], inout [Found]) throws -> Void
) throws -> [Found] {
    let size = 1 + input.count % 23
    let pieces = stride(from: 0, to: input.count, by: size).map { Array(input[$0...].prefix(size)) }
    var (whole, cut) = ([Found](), [Found]())
    let isTaken = (try? read([input], &whole)) != nil
    hold("the same however it is cut") {
        isTaken == ((try? read(pieces, &cut)) != nil) && whole == cut
    }
    return try need(isTaken && !whole.isEmpty ? whole : nil)
}

/// The first word, and what is behind the blank.
func word(of input: some Collection<UInt8>) -> (word: String, rest: [UInt8]) {
    let word = input.prefix { $0 != 0x20 }
    return (string(word), Array(input.dropFirst(word.count + 1)))
}

func string(_ bytes: some Sequence<UInt8>) -> String {
    String(decoding: Array(bytes), as: UTF8.self)
}

func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

func json(_ text: String) -> JSONValue { (try? JSONValue(parsing: bytes(text))) ?? .null }

func holdIsJSON(_ bytes: [UInt8]) {
    hold("what is written is JSON") { (try? JSONValue(parsing: bytes)) != nil }
}
