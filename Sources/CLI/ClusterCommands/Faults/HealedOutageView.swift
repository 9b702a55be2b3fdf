import ClusterReports
import CommandKit
import ControlAPI
import EventLoop
import OperatingSystem

/// Prints the result of the outage that a heal has ended, if it had clients.
struct HealedOutageView {
    let client: ControlClient
    let console: Console
    let heal: HealFaultsResult
    /// The time before the heal was requested, in nanoseconds since 1970.
    let requestedAt: UInt64
    /// The options that select the cluster in suggested commands.
    let clusterOption: String

    /// The longest wait for the final result in nanoseconds; it usually takes 2 to 5 s.
    static let defaultWait: UInt64 = 15_000_000_000
    private static let intervalMilliseconds: UInt64 = 100
    private static let clockToleranceSeconds = 0.5

    /// Returns the final result, or the figures so far if that takes longer than `wait`.
    func fetchResult(wait: UInt64, showsProgress: Bool) -> OutageResult? {
        guard let first = self.fetchOutages().last(where: self.isHealed) else { return nil }
        guard wait > 0, self.isEnding(first) else { return first }
        let isShown = showsProgress && isatty(STDOUT_FILENO) == 1
        if isShown { self.console.print("Waiting for the result of the outage …") }
        defer { if isShown { self.console.eraseLine() } }
        let last = try? MainLoop.run { await self.waitUntilFinal(first, for: wait, on: $0) }
        return last ?? first
    }

    /// Prints the result that ``fetchResult(wait:showsProgress:)`` returns.
    func printResult(wait: UInt64) {
        guard let outage = self.fetchResult(wait: wait, showsProgress: true) else { return }
        self.console.print("\n" + OutageView(outage, self.console.style).text)
        guard outage.state != .final else { return }
        self.console.print("For the final result, run: atoll status\(self.clusterOption)\n")
    }

    @MainLoop private func waitUntilFinal(
        _ first: OutageResult,
        for wait: UInt64,
        on loop: EventLoop
    )
        async -> OutageResult
    {
        let deadline = loop.now + wait
        var outage = first
        while self.isEnding(outage), loop.now < deadline {
            await loop.sleep(milliseconds: Self.intervalMilliseconds)
            guard let latest = self.fetchOutages().last(where: { $0.number == first.number })
            else { break }
            outage = latest
        }
        return outage
    }

    /// Returns no outages if the request fails, because the heal has succeeded all the same.
    private func fetchOutages() -> [OutageResult] {
        let status = try? self.client.callRoute(SupervisorAPI.load, timeoutMilliseconds: 5_000)
        return status?.value.outages ?? []
    }

    private func isHealed(_ outage: OutageResult) -> Bool {
        guard outage.state == .final else { return outage.causes.contains(where: self.hasEnded) }
        // A final result may be from before a restart, after which fault IDs start again at `f1`.
        return outage.causes.contains { cause in
            guard let fault = self.healedFault(of: cause) else { return false }
            let injectedAt = Double(self.requestedAt) / 1e9 - Double(fault.ageMs) / 1e3
            return outage.startedAt + cause.from > injectedAt - Self.clockToleranceSeconds
        }
    }

    /// Whether the result will become final without another heal.
    private func isEnding(_ outage: OutageResult) -> Bool {
        outage.state != .final && outage.causes.allSatisfy { $0.until != nil || self.hasEnded($0) }
    }

    private func hasEnded(_ cause: OutageResult.Cause) -> Bool {
        cause.fault == nil
            ? self.heal.started?.isEmpty == false : self.healedFault(of: cause) != nil
    }

    private func healedFault(of cause: OutageResult.Cause) -> FaultStatus? {
        // The occurrences of the repeating fault `f3` are `f3`, `f3.2` and so on.
        self.heal.healed.first { $0.id[...] == cause.fault?.prefix { $0 != "." } }
    }
}
