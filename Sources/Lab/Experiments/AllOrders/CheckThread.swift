import CommandKit
import EventLoop
import OperatingSystem
import Primitives
import RunReports
import Synchronization

/// Runs a check on another thread, which waits while this one plays each of its scripts.
///
/// The check is pure and synchronous, and its comparisons must not hold up the services' endpoints.
final class CheckThread: Sendable {
    private struct State {
        var script: Script?
        var response: Result<Play, CheckStopped>?
        /// The results after the latest trial.
        var progress = OneCopyCheck.Results()
        var hasTimeLeft = true
        var results: OneCopyCheck.Results?
    }

    private let state = Mutex(State())

    private static let pollMicroseconds: UInt32 = 1_000

    /// Plays one trial, or all that start before `deadline`.
    ///
    /// `player` also gets the results so far.
    @MainLoop func run(
        _ profile: JourneyProfile,
        only trial: Trial?,
        until deadline: Nanoseconds,
        on loop: EventLoop,
        player: (Script, OneCopyCheck.Results) async throws(CheckStopped) -> Play
    ) async -> OneCopyCheck.Results {
        let now = Double(LocalTimeFormat.now) / 1e9
        Task.detached {
            let check = OneCopyCheck(profile, now: now, player: self.awaitPlay)
            let results = check.run(only: trial) { progress in
                self.state.withLock { state in
                    state.progress = progress
                    return state.hasTimeLeft
                }
            }
            self.state.withLock { $0.results = results }
        }
        while true {
            let (script, progress, results) = self.state.withLock {
                ($0.script.take(), $0.progress, $0.results)
            }
            if let results { return results }
            guard let script else {
                await loop.sleep(milliseconds: 1)
                continue
            }
            let response: Result<Play, CheckStopped>
            do { response = .success(try await player(script, progress)) } catch {
                response = .failure(error)
            }
            let hasTimeLeft = loop.now < deadline
            self.state.withLock { ($0.response, $0.hasTimeLeft) = (response, hasTimeLeft) }
        }
    }

    private func awaitPlay(of script: Script) throws(CheckStopped) -> Play {
        self.state.withLock { $0.script = script }
        while true {
            if let response = self.state.withLock({ $0.response.take() }) {
                return try response.get()
            }
            usleep(Self.pollMicroseconds)
        }
    }
}
