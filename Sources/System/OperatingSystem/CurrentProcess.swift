import CLinux
import CUV

/// This process's binary, resources and tie to its parent.
public enum CurrentProcess {
    /// A path that opens or starts the running binary, even after its file has been replaced.
    ///
    /// Do not pass it to another program, for which it names that program's binary.
    public static let executableLink = "/proc/self/exe"

    /// The location of the binary, which is valid only until the file is replaced.
    public static var executablePath: String? {
        var buffer = [CChar](repeating: 0, count: 4_096)
        var count = buffer.count
        guard uv_exepath(&buffer, &count) == 0 else { return nil }
        return String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    /// Returns the first bytes of the linker's build ID, as shown by `file` and `readelf -n`.
    public static func buildID(bytes count: Int) -> [UInt8]? {
        var head = [UInt8](repeating: 0, count: 4_096)
        let file = open(self.executableLink, O_RDONLY | O_CLOEXEC)
        _ = read(file, &head, head.count)
        close(file)
        // An ELF note of type NT_GNU_BUILD_ID; notes follow the program headers.
        let note: [UInt8] = [3, 0, 0, 0, 0x47, 0x4E, 0x55, 0]
        guard let start = head.firstRange(of: note)?.upperBound, start + count <= head.count
        else { return nil }
        return Array(head[start..<start + count])
    }

    /// Returns a path that opens a descriptor's file again, with an offset of its own.
    public static func pathToReopen(_ descriptor: Int32) -> String {
        SystemProcess.current.link(to: descriptor)
    }

    /// User and system time since the start.
    public static var cpuNanoseconds: UInt64 {
        var usage = uv_rusage_t()
        uv_getrusage(&usage)
        let seconds = usage.ru_utime.tv_sec + usage.ru_stime.tv_sec
        let microseconds = usage.ru_utime.tv_usec + usage.ru_stime.tv_usec
        return UInt64(seconds) * 1_000_000_000 + UInt64(microseconds) * 1_000
    }

    public static var residentBytes: UInt64? {
        // `uv_resident_set_memory` reads `stat` instead, whose contents QEMU invents.
        let fields = KernelText.words(in: SystemProcess.current.read("statm"))
        guard fields.count > 1, let pages = UInt64(fields[1]) else { return nil }
        return pages * UInt64(max(0, sysconf(Int32(_SC_PAGESIZE))))
    }

    /// The bytes currently allocated through the C library, excluding other allocators.
    public static var heapBytes: Int {
        let heap = mallinfo2()
        return heap.uordblks + heap.hblkhd
    }

    /// Returns the C allocator's unused pages to the system.
    public static func releaseFreeHeap() { malloc_trim(0) }

    /// Has the kernel signal this process when its parent exits; returns 0, or -1 with `errno`.
    public static func signalOnParentExit(_ signal: Int32) -> Int32 {
        atoll_signal_on_parent_exit(signal)
    }
}

/// Raises this process's limit of open files to the hard limit, and returns what is in force.
@discardableResult
public func raiseFileDescriptorLimit() -> UInt64 {
    var limit = rlimit()
    guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return 0 }
    if limit.rlim_cur < limit.rlim_max {
        let before = limit.rlim_cur
        limit.rlim_cur = limit.rlim_max
        if setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) != 0 {
            return UInt64(before)
        }
    }
    return UInt64(limit.rlim_cur)
}
