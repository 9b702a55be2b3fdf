import ClockControl
import OperatingSystem

/// Finds the new threads of this process's descendants, whether or not they load the library.
///
/// The kernel assigns IDs in ascending order, so only those after the previous search can be new.
/// This process must adopt orphans, so that every descendant has a parent in the tree.
struct ThreadFinder {
    private static let retryInterval: Int64 = 20_000_000
    /// No creation of a thread takes this long.
    private static let missingTimeout: Int64 = 10_000_000_000

    private let loadAverage = open("/proc/loadavg", O_RDONLY | O_CLOEXEC)
    private let idLimit: Int32
    private var lastSearched: Int32 = 0
    private var processes: Set<Int32> = [getpid()]
    /// The IDs that had no entry: their thread has ended, or the kernel is still creating it.
    private var missing: [(id: Int32, since: Int64)] = []
    private var lastRetry: Int64 = 0

    init() {
        self.idLimit =
            KernelText.words(in: readFileBytes("/proc/sys/kernel/pid_max") ?? []).first
            .flatMap { Int32($0) } ?? 1 << 22
        self.lastSearched = self.readNewestID()
    }

    private func readNewestID() -> Int32 {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 128) { text in
            let count = max(0, pread(self.loadAverage, text.baseAddress, text.count, 0))
            let start = text[..<count].lastIndex(of: UInt8(ascii: " ")) ?? count
            return text[start..<count].reduce(0) { $1 < 0x30 ? $0 : $0 &* 10 &+ Int32($1 - 0x30) }
        }
    }

    mutating func search(isThorough: Bool, now: Int64) -> [ClockThread] {
        var candidates: [(id: Int32, since: Int64)] = []
        if isThorough || now > self.lastRetry + Self.retryInterval {
            candidates = self.missing.filter { now < $0.since + Self.missingTimeout }
            (self.missing, self.lastRetry) = ([], now)
        }
        let newest = self.readNewestID()
        while self.lastSearched != newest, (1..<self.idLimit).contains(newest) {
            self.lastSearched = self.lastSearched % (self.idLimit - 1) + 1
            candidates.append((self.lastSearched, now))
        }
        var found: [ClockThread] = []
        for candidate in candidates {
            let (process, parent) = Self.readRelatives(of: candidate.id) ?? (0, 0)
            if self.processes.contains(parent) {
                self.processes.insert(process)
                found.append(ClockThread(process: process, id: candidate.id))
            } else if process == 0 || self.missing.contains(where: { $0.id == parent }) {
                self.missing.append(candidate)
            }
        }
        return found
    }

    mutating func confirmSearch() { self.missing.removeAll(keepingCapacity: true) }

    mutating func forget(process: Int32) { self.processes.remove(process) }

    private static func readRelatives(of id: Int32) -> (process: Int32, parent: Int32)? {
        let file = open("/proc/\(id)/status", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var text = [UInt8](repeating: 0, count: 256)
        guard read(file, &text, text.count) > 0,
            let process = KernelText.words(in: text, after: "Tgid:").first.flatMap({ Int32($0) }),
            let parent = KernelText.words(in: text, after: "PPid:").first.flatMap({ Int32($0) })
        else { return nil }
        return (process, parent)
    }
}
