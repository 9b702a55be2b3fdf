import CUV
import OperatingSystem

/// Reads single key presses from a terminal without echo.
public final class KeyPressReader {
    private var former = termios()

    /// Returns nil if there is no terminal or this process is in the background.
    public init?() {
        guard isatty(STDIN_FILENO) == 1, tcgetpgrp(STDIN_FILENO) == getpgrp(),
            tcgetattr(STDIN_FILENO, &self.former) == 0
        else { return nil }
        var quiet = self.former
        quiet.c_lflag &= ~tcflag_t(ICANON | ECHO)
        withUnsafeMutableBytes(of: &quiet.c_cc) { keys in
            // Ctrl-Z and Ctrl-\ would leave a cluster behind.
            keys[Int(VSUSP)] = 0
            keys[Int(VQUIT)] = 0
            keys[Int(VMIN)] = 1
            keys[Int(VTIME)] = 0
        }
        tcsetattr(STDIN_FILENO, TCSANOW, &quiet)
    }

    /// Restores the terminal's original settings.
    public func restoreTerminalSettings() { tcsetattr(STDIN_FILENO, TCSAFLUSH, &self.former) }
}
