/// Shared locks on single bytes of a file or directory, whose offsets identify their holders.
///
/// A lock belongs to an open file, so it survives `exec` and ends with its last descriptor. Unlike
/// a process ID, it means the same in every PID namespace and under an emulator.
public enum ByteLock {
    /// Locks a random offset in the range and returns it; nil if the file system has no such locks.
    public static func acquire(in range: Range<Int>, of file: Int32) -> Int? {
        let offset = Int.random(in: range)
        var request = self.makeRequest(F_RDLCK, range: offset..<offset + 1)
        return fcntl(file, LockCommand.set, &request) == 0 ? offset : nil
    }

    /// Returns a locked offset in the range, including one that this process has locked.
    public static func find(in range: Range<Int>, at path: String) -> Int? {
        let file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var request = self.makeRequest(F_WRLCK, range: range)
        guard fcntl(file, LockCommand.get, &request) == 0, request.l_type != Int16(F_UNLCK) else {
            return nil
        }
        return Int(request.l_start)
    }

    private static func makeRequest(_ type: Int32, range: Range<Int>) -> flock {
        var request = flock()
        (request.l_type, request.l_whence) = (Int16(type), Int16(SEEK_SET))
        (request.l_start, request.l_len) = (off_t(range.lowerBound), off_t(range.count))
        return request
    }
}
