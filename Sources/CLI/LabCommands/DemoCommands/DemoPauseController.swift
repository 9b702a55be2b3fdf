import CommandKit
import EventLoop
import OperatingSystem

/// Decides when a demo continues: after a key press, or after the time that reading takes.
@MainLoop final class DemoPauseController {
    private static let millisecondsPerWord = 240
    private static let millisecondsPerText = 1_000

    private let loop: EventLoop
    private let keyboard: KeyPressReader?
    let isAutomatic: Bool
    /// The length of pauses, as a percentage of the default.
    private let pace: Int

    init(isAutomatic: Bool, pace: Int, on loop: EventLoop) {
        self.loop = loop
        self.pace = pace
        self.keyboard = KeyPressReader()
        self.isAutomatic = isAutomatic || self.keyboard == nil
    }

    /// Waits for a key, and returns 1 for the next step, -1 for the previous one, or nil to quit.
    func readDirection() async -> Int? {
        var entry = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        while poll(&entry, 1, 0) <= 0 { await self.loop.sleep(milliseconds: 20) }
        var bytes = [UInt8](repeating: 0, count: 64)
        let count = read(STDIN_FILENO, &bytes, bytes.count)
        guard count > 0, bytes[0] != UInt8(ascii: "q") else { return nil }
        // Left in both cursor modes, Up, Page Up and Backspace.
        let backKeys = ["\u{1B}[D", "\u{1B}OD", "\u{1B}[A", "\u{1B}[5~", "\u{7F}"]
        return backKeys.contains { bytes.starts(with: $0.utf8) } ? -1 : 1
    }

    /// Pauses for the text's reading time, unless keys control the demo.
    func pauseForReading(_ text: String) async {
        let words = text.split(separator: " ").count
        let time = (Self.millisecondsPerText + words * Self.millisecondsPerWord) * self.pace / 100
        if self.isAutomatic, time > 0 { await self.loop.sleep(milliseconds: UInt64(time)) }
    }

    func restoreTerminal() { self.keyboard?.restoreTerminalSettings() }
}
