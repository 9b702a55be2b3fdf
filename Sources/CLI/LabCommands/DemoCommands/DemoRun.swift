import CommandKit
import DemoScripts
import Demos
import EventLoop
import Experiments
import OperatingSystem

/// The terminal and the temporary cluster of one demo.
@MainLoop struct DemoStage {
    let screen: DemoScreen
    let pacer: DemoPauseController
    let cluster: DemoCluster
    let loop: EventLoop

    fileprivate func close() async {
        self.screen.close()
        await self.cluster.close()
        self.pacer.restoreTerminal()
    }
}

/// Runs a demo, and cleans up in the same way after its end, an error or a signal.
struct DemoRun: Sendable {
    typealias Body = @MainLoop (DemoStage) async throws(ClusterError) -> [Slide]

    let style: TextStyle
    let isLive: Bool
    let isAutomatic: Bool
    let pace: Int

    private enum Outcome { case played([Slide]), failed(ClusterError), interrupted }

    func run(_ body: @escaping Body) throws -> [Slide] {
        raiseFileDescriptorLimit()
        return try MainLoop.run { loop throws(ClusterError) in try await self.run(body, on: loop) }
    }

    @MainLoop private func run(_ body: @escaping Body, on loop: EventLoop)
        async throws(ClusterError) -> [Slide]
    {
        var signals: [SignalSubscription] = []
        var stage: DemoStage?
        let ending = await withCheckedContinuation {
            (waiter: CheckedContinuation<Outcome, Never>) in
            var waiter: CheckedContinuation<Outcome, Never>? = waiter
            let end = { (ending: Outcome) in
                waiter?.resume(returning: ending)
                waiter = nil
            }
            signals = InheritedProcessState.stopSignals.compactMap { number in
                try? loop.onSignal(number) { end(.interrupted) }
            }
            // The signal handlers must exist before any file or process does.
            do throws(ClusterError) {
                let made = try self.makeStage(on: loop) { end(.interrupted) }
                stage = made
                MainLoop.startTask {
                    do throws(ClusterError) {
                        end(.played(try await body(made)))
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
        case .played(let slides): return slides
        case .failed(let error): throw error
        // The demo's task may still be waiting for the stopped cluster.
        case .interrupted: exit(128 + SIGINT)
        }
    }

    @MainLoop private func makeStage(
        on loop: EventLoop,
        onOutputClosed: @escaping () -> Void
    ) throws(ClusterError) -> DemoStage {
        let cluster = try DemoCluster(on: loop)
        let screen = DemoScreen(self.style, isLive: self.isLive)
        screen.onOutputClosed = onOutputClosed
        let pacer = DemoPauseController(isAutomatic: self.isAutomatic, pace: self.pace, on: loop)
        return DemoStage(screen: screen, pacer: pacer, cluster: cluster, loop: loop)
    }
}
