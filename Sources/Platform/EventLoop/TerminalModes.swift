import CUV
import Glibc

/// How a terminal treats keys, and how to have it back as it was.
public struct TerminalModes: Sendable {
    /// As found.
    private var former: termios

    /// What a terminal is told besides: another screen, so that the one with the shell's lines
    /// stays, and no cursor.
    public static let enterText = "\u{1B}[?1049h\u{1B}[?25l"
    public static let leaveText = "\u{1B}[0m\u{1B}[?25h\u{1B}[?1049l"

    /// Nil for what is no terminal.
    public init?(of descriptor: Int32) {
        var modes = termios()
        guard tcgetattr(descriptor, &modes) == 0 else { return nil }
        self.former = modes
    }

    /// Keys come one by one, and are not shown; Ctrl-C and Ctrl-Z stay signals.
    private var quiet: termios {
        var modes = self.former
        modes.c_lflag &= ~tcflag_t(ICANON | ECHO)
        // Ctrl-S would hold up the whole view.
        modes.c_iflag &= ~tcflag_t(IXON)
        withUnsafeMutableBytes(of: &modes.c_cc) { keys in
            keys[Int(VMIN)] = 1
            keys[Int(VTIME)] = 0
        }
        return modes
    }

    public func enter(_ descriptor: Int32) {
        var modes = self.quiet
        tcsetattr(descriptor, TCSAFLUSH, &modes)
    }

    public func leave(_ descriptor: Int32) {
        var modes = self.former
        tcsetattr(descriptor, TCSAFLUSH, &modes)
    }

    /// As ``leave(_:)``, unless somebody else has set modes since: a shell does as soon as the view
    /// has ended, and would lose its own.
    public func leaveIfEntered(_ descriptor: Int32) {
        guard let now = TerminalModes(of: descriptor) else { return }
        if now.text == TerminalModes(former: self.quiet).text { self.leave(descriptor) }
    }

    // MARK: For the guardian's command line

    private init(former: termios) { self.former = former }

    /// All of them, in digits.
    public var text: String {
        withUnsafeBytes(of: self.former) { bytes in
            bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        }
    }

    public init?(text: String) {
        let digits = Array(text)
        guard digits.count == MemoryLayout<termios>.size * 2 else { return nil }
        var modes = termios()
        let isRead = withUnsafeMutableBytes(of: &modes) { bytes in
            bytes.indices.allSatisfy { index in
                guard let byte = UInt8(String(digits[index * 2...index * 2 + 1]), radix: 16) else {
                    return false
                }
                bytes[index] = byte
                return true
            }
        }
        guard isRead else { return nil }
        self.former = modes
    }
}
