import CommandKit
import EventLoop
import Experiments
import Glibc

/// One demonstration, from its first line to whatever ends it.
///
/// Its end, Ctrl-C and an error lead the same way out: the cluster ends, its files go, and the
/// terminal is as it was.
struct Performance: Sendable {
    let demonstration: any Demonstration.Type
    let style: TextStyle
    let isLive: Bool
    let isAutomatic: Bool
    let pace: Int

    private enum Ending { case played, failed(ClusterError), interrupted }

    /// Returns why it failed, if it did.
    @MainLoop func run(on loop: EventLoop) async -> ClusterError? {
        var signals: [LoopSignal] = []
        var stage: Stage?
        let ending = await withCheckedContinuation { (waiter: CheckedContinuation<Ending, Never>) in
            var waiter: CheckedContinuation<Ending, Never>? = waiter
            let end = { (ending: Ending) in
                waiter?.resume(returning: ending)
                waiter = nil
            }
            signals = Inheritance.stopSignals.compactMap { number in
                try? loop.onSignal(number) { end(.interrupted) }
            }
            // Only now may there be anything that could be left behind.
            do throws(ClusterError) {
                let made = try self.stage(on: loop) { end(.interrupted) }
                stage = made
                MainLoop.start {
                    do throws(ClusterError) {
                        try await made.perform(self.demonstration.init())
                        end(.played)
                    } catch {
                        end(.failed(error))
                    }
                }
            } catch {
                end(.failed(error))
            }
        }
        await stage?.close()
        for signal in signals { signal.cancel() }
        switch ending {
        case .played: return nil
        case .failed(let error): return error
        // The story waits for answers that will never come.
        case .interrupted: exit(128 + SIGINT)
        }
    }

    @MainLoop private func stage(
        on loop: EventLoop,
        whenNobodyReads: @escaping () -> Void
    ) throws(ClusterError) -> Stage {
        let directory = try RunDirectory.temporary()
        let screen = Screen(self.style, isLive: self.isLive)
        screen.onGone = whenNobodyReads
        let audience = Audience(isAutomatic: self.isAutomatic, pace: self.pace, on: loop)
        return Stage(screen, audience, directory, on: loop)
    }
}
