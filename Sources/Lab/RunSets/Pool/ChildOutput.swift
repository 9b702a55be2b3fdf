import CommandKit
import OperatingSystem
import Redaction

/// Copies the output of a run and its programs to a log, without the withheld values.
///
/// The run writes to a file without a name. A pipe would stall it whenever the set is busy.
final class ChildOutput {
    /// The descriptor to which the run appends.
    let descriptor: Int32
    private let log: Int32
    private var stream: RedactingStream
    private var offset = 0
    private var isFinished = false

    init(log path: String, redactor: Redactor) throws(FileError) {
        let flags = O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC
        let unnamed = open(path, flags, 0o600)
        guard unnamed >= 0, unlink(path) == 0 else { throw FileError("write", path) }
        let log = open(path, flags, 0o600)
        guard log >= 0 else {
            let error = FileError("write", path)
            close(unnamed)
            throw error
        }
        (self.descriptor, self.log, self.stream) = (unnamed, log, RedactingStream(redactor))
    }

    /// Copies what the run has written so far.
    func copy() {
        guard !self.isFinished else { return }
        var chunk = [UInt8](repeating: 0, count: 1 << 16)
        // A program that prints without pause must not keep the set in this loop.
        let end = lseek(self.descriptor, 0, SEEK_END)
        // A shell's `> /dev/stderr` truncates the file.
        if end < self.offset { self.offset = 0 }
        while self.offset < end {
            let count = pread(self.descriptor, &chunk, chunk.count, self.offset)
            guard count > 0 else { return }
            self.offset += count
            Files.write(self.stream.append(Array(chunk[..<count])), to: self.log)
        }
    }

    /// Copies the rest after the run has exited, and closes the files.
    func finish() {
        self.copy()
        Files.write(self.stream.finish(), to: self.log)
        self.isFinished = true
        close(self.descriptor)
        close(self.log)
    }
}
