import CommandKit
import PITRArchive
import Primitives

/// Why a job has ended without its result.
struct JobFailure: Error, Equatable, Sendable {
    /// A machine-readable code, such as `Damaged`.
    var code: String
    var message: String
    /// The same job may succeed later.
    var isTransient: Bool

    init(_ code: String, _ message: String, isTransient: Bool = false) {
        self.code = code
        self.message = message
        self.isTransient = isTransient
    }

    init(_ error: FileError) { self.init("FileError", error.description) }

    init(_ error: ArchiveError) {
        switch error {
        case .tooEarly(let earliest):
            self.init(
                "TooEarly",
                "the oldest base copy is from \(TimestampFormat.formatStreamLabel(earliest))Z"
            )
        case .unreached(let latest):
            let end =
                latest.map { "ends at \(TimestampFormat.formatStreamLabel($0))Z" }
                ?? "has no complete base copy"
            self.init("Unreached", "the archive \(end)", isTransient: true)
        case .corrupt(let text): self.init("Damaged", "the backup store is damaged: \(text)")
        case .io(let text): self.init("FileError", text)
        }
    }

    static func mapArchiveErrors<Value>(_ work: () throws(ArchiveError) -> Value) throws(JobFailure)
        -> Value
    {
        do { return try work() } catch { throw JobFailure(error) }
    }

    static func mapFileErrors(_ work: () throws(FileError) -> Void) throws(JobFailure) {
        do { try work() } catch { throw JobFailure(error) }
    }
}
