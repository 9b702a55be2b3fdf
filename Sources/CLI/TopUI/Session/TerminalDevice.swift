import CommandKit
import EventLoop
import Glibc

/// The terminal of this process: changed while the view is seen, and as it was found otherwise.
@MainLoop final class TerminalDevice {
    private let modes: TerminalModes
    private let loop: EventLoop
    private var painter: Painter
    /// There while the terminal is changed.
    private var guardian: ChildProcess?
    private var isEntered = false

    init(_ modes: TerminalModes, isColored: Bool, on loop: EventLoop) {
        self.modes = modes
        self.painter = Painter(isColored: isColored)
        self.loop = loop
    }

    /// Does again only what somebody else may have undone, such as a shell while this was stopped.
    func enter() {
        if self.guardian == nil { self.guardian = Guardian.start(self.modes, on: self.loop) }
        self.modes.enter(STDIN_FILENO)
        self.painter.forget()
        if !self.isEntered { _ = self.write(TerminalModes.enterText) }
        self.isEntered = true
    }

    func leave() {
        _ = self.write(TerminalModes.leaveText)
        self.modes.leave(STDIN_FILENO)
        self.isEntered = false
        // Not before: until here it may be needed.
        try? self.guardian?.kill(SIGKILL)
        self.guardian = nil
    }

    /// Draws all again next time: somebody else may have written there.
    func forget() { self.painter.forget() }

    /// False when nobody is there any more to see it.
    func show(_ frame: Frame) -> Bool { self.write(self.painter.paint(frame)) }

    private func write(_ text: String) -> Bool {
        text.isEmpty || Files.write(Array(text.utf8), to: STDOUT_FILENO)
    }

    /// Keys that were pressed; nil when the terminal is gone.
    func keys() -> [Key]? {
        var bytes: [UInt8] = []
        repeat {
            var part = [UInt8](repeating: 0, count: 256)
            let count = read(STDIN_FILENO, &part, part.count)
            guard count > 0 else { return count < 0 && errno == EINTR ? [] : nil }
            bytes += part.prefix(count)
            // The rest of a sequence follows at once; the key Escape stays alone.
        } while Key.isCut(bytes) && self.hasMore(withinMilliseconds: 25)
        return Key.all(in: bytes)
    }

    private func hasMore(withinMilliseconds patience: Int32) -> Bool {
        var entry = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        return poll(&entry, 1, patience) > 0
    }

    /// Nil when the terminal does not know.
    nonisolated static var size: ScreenSize? {
        var size = winsize()
        guard ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0
        else { return nil }
        return ScreenSize(columns: Int(size.ws_col), rows: Int(size.ws_row))
    }
}
