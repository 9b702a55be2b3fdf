import CommandKit
import EventLoop

/// Who watches: presses a key when the next scene may begin, or is given the time to read.
@MainLoop final class Audience {
    private let loop: EventLoop
    private let keyboard: Keyboard?
    /// Goes on without keys, as it does where there are none.
    private let isAutomatic: Bool
    /// In hundredths of a reader's time; zero for a test, which reads at once.
    private let pace: Int

    private static let wordMilliseconds = 240
    private static let textMilliseconds = 1_000

    init(isAutomatic: Bool, pace: Int, on loop: EventLoop) {
        self.loop = loop
        self.pace = pace
        self.keyboard = Keyboard()
        self.isAutomatic = isAutomatic || self.keyboard == nil
    }

    /// Returns when the next scene may begin; what it will be was said.
    func isReady(after text: String, _ screen: Screen) async {
        guard let keyboard = self.keyboard, !self.isAutomatic else { return await self.reads(text) }
        // Keys that were pressed before were not meant for this.
        keyboard.forget()
        screen.prompt("press a key …")
        while !keyboard.wasPressed { await self.loop.sleep(milliseconds: 20) }
        screen.removePrompt()
    }

    /// Returns when a text can have been read; at once where keys tell.
    func hasRead(_ text: String) async {
        if self.isAutomatic { await self.reads(text) }
    }

    private func reads(_ text: String) async {
        let words = text.split(separator: " ").count
        await self.watches(milliseconds: Self.textMilliseconds + words * Self.wordMilliseconds)
    }

    /// Lets some time pass, so that people can follow.
    func watches(milliseconds: Int) async {
        let time = milliseconds * self.pace / 100
        if time > 0 { await self.loop.sleep(milliseconds: UInt64(time)) }
    }

    /// Gives the terminal back.
    func leave() { self.keyboard?.restore() }
}
