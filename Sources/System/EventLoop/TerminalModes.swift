import CUV
import OperatingSystem

/// Saves, changes and restores a terminal's input modes.
public struct TerminalModes: Sendable {
    /// The original modes.
    private var former: termios

    /// The escape sequences that switch to the alternate screen and hide the cursor.
    public static let enterText = "\u{1B}[?1049h\u{1B}[?25l"
    public static let leaveText = "\u{1B}[0m\u{1B}[?25h\u{1B}[?1049l"

    /// Returns nil if the descriptor is not a terminal.
    public init?(of descriptor: Int32) {
        var modes = termios()
        guard tcgetattr(descriptor, &modes) == 0 else { return nil }
        self.former = modes
    }

    /// Keys come one by one, and are not shown; Ctrl-C and Ctrl-Z stay signals.
    private var cbreak: termios {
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

    public func disableLineBuffering(on descriptor: Int32) {
        var modes = self.cbreak
        tcsetattr(descriptor, TCSAFLUSH, &modes)
    }

    public func restore(on descriptor: Int32) {
        var modes = self.former
        tcsetattr(descriptor, TCSAFLUSH, &modes)
    }

    /// Restores the modes unless another process has changed them, as a shell does after the view
    /// exits.
    public func restoreIfUnchanged(on descriptor: Int32) {
        guard let now = TerminalModes(of: descriptor) else { return }
        if now.text == TerminalModes(former: self.cbreak).text { self.restore(on: descriptor) }
    }

    // MARK: Command-line encoding

    private init(former: termios) { self.former = former }

    /// The original modes in hexadecimal.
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
