import Foundation
import Testing

/// Keeps what is specific to Linux in `OperatingSystem`, `SkippingClock` and their shims.
@Suite("Portability") struct PortabilityTests {
    /// Paths, calls and spellings that only Linux or its C library has.
    static let linuxPatterns = [
        #"\b(Glibc|CLinux|setpriv)\b|os\(Linux\)|<linux/|(?<![\w.])/(proc|sys|dev/shm)\b"#,
        #"\b(epoll|timerfd|inotify|eventfd|signalfd|pidfd|memfd|mallinfo|sched_[gs]etaffinity)"#,
        #"\b(prctl|ptrace|syscall|gettid|prlimit|sysinfo|getrandom|malloc_trim|sendfile)\("#,
        #"\b(fdatasync|syncfs|(posix_)?fallocate|posix_fadvise|pipe2|accept4|dup3|ppoll)\("#,
        #"\b(sigtimedwait|sigwaitinfo|clock_nanosleep|pthread_t)\("#,
        #"\b(SOCK|NETLINK|RLIMIT|RUSAGE|F_OFD)_[A-Z]|\bst_[amc]tim\b|\b__(sig|rlimit|rusage)"#,
        #"\b(CLOCK_BOOTTIME|O_PATH|O_TMPFILE|O_DIRECT|SO_PEERCRED|POLLRDHUP)\b"#,
        #"\bTCP_(INFO|KEEPIDLE|USER_TIMEOUT|QUICKACK|CORK|LISTEN)\b"#,
    ]

    /// Returns the numbers of the lines that need Linux; strings count, and comment lines do not.
    static func linuxLines(in lines: [String]) throws -> [Int] {
        let pattern = try NSRegularExpression(pattern: self.linuxPatterns.joined(separator: "|"))
        func matches(_ text: String) -> Bool {
            let range = NSRange(location: 0, length: text.utf16.count)
            return pattern.firstMatch(in: text, range: range) != nil
        }
        guard matches(lines.joined(separator: "\n")) else { return [] }
        return zip(1..., lines).compactMap { number, line in
            !line.drop { $0 == " " }.hasPrefix("//") && matches(line) ? number : nil
        }
    }

    @Test(arguments: [
        "import Glibc", "#include <linux/netlink.h>", #"read("/proc/\(pid)/stat")"#,
        #"entries(in: "/proc")"#, "cat /sys/fs/cgroup/cpu.max", "epoll_create1(0)", "prctl(1, 9)",
        "OperatingSystem.fdatasync(file)", "sigtimedwait(&set, nil, &limit)", "status.st_mtim",
        "SOCK_STREAM.rawValue", "action.__sigaction_handler", "readClock(CLOCK_BOOTTIME)",
        "option: TCP_KEEPIDLE",
    ])
    func findsLinuxCode(line: String) throws {
        #expect(try Self.linuxLines(in: ["", line, "    /// " + line]) == [2])
    }

    @Test func acceptsPortableCode() throws {
        let lines = [#"get("/processes")"#, #"open("/dev/null")"#, "TCP_NODELAY", "<sys/types.h>"]
        #expect(try Self.linuxLines(in: lines).isEmpty)
    }

    @Test func onlyOperatingSystemNeedsLinux() throws {
        // The layer tests keep the C library out of the other folders.
        let swift = try ["System", "ControlPlane", "Processes", "Lab", "CLI"].flatMap {
            try SourceTree.files(below: "Sources/\($0)", ending: ".swift")
        }
        let shims = try [".h", ".c", ".cc"].flatMap {
            try SourceTree.files(below: "Sources/CShims", ending: $0)
        }
        let owners = [
            "Sources/System/OperatingSystem/", "Sources/CShims/CLinux/",
            "Sources/System/SkippingClock/", "Sources/CShims/CClock/",
        ]
        var ownersFound: Set<String> = []
        for file in swift + shims {
            for number in try Self.linuxLines(in: file.lines) {
                if let owner = owners.first(where: { file.path.hasPrefix($0) }) {
                    ownersFound.insert(owner)
                } else {
                    Issue.record("\(file.path):\(number) needs Linux; move it to OperatingSystem")
                }
            }
        }
        #expect(ownersFound == Set(owners))
    }
}
