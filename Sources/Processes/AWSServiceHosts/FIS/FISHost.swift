import AWSProtocols
import CloudWatchService
import ClusterProcesses
import CommandKit
import ControlAPI
import EventLoop
import FISService
import FaultModel
import Faults
import JSON
import Primitives

/// Hosts the Fault Injection Service of every region, and does what its experiments ask for.
///
/// Their faults are those of `atoll fault`: listed, timed and healed as any other. So the host
/// only watches them end, whoever ends them.
@MainLoop final class FISHost: ServiceHost {
    let signingName = "fis"
    private let context: ServiceContext
    private let monitoring: MonitoringHost
    private let bench: FaultBench
    private var injectors: [String: FaultInjector] = [:]
    /// By region, the revision that is on the shelf.
    private var shelved: [String: Int] = [:]
    /// In force, as far as experiments know.
    private var faults: [(region: String, action: ActionID, fault: ActiveFault)] = []
    private var timer: LoopTimer?

    /// While an experiment is under way: how late it may learn of an alarm or of a fault's end.
    private static let lookEvery: Nanoseconds = .milliseconds(100)

    init(_ context: ServiceContext, _ monitoring: MonitoringHost, _ bench: FaultBench) {
        self.context = context
        self.monitoring = monitoring
        self.bench = bench
    }

    func answer(_ call: ServiceCall) async -> ServiceReply {
        let now = self.context.now
        var injector = self.injectors.removeValue(forKey: call.region) ?? self.load(call.region)
        let reply = injector.answer(call, at: now)
        self.injectors[call.region] = injector
        self.advance()
        return reply
    }

    /// It has a faster timer of its own, and none while nothing runs.
    func tick(now: WallTime) {}

    private func load(_ region: String) -> FaultInjector {
        let (now, saved) = (self.context.now, self.context.shelf.load("fis-\(region)"))
        return FaultInjector(region: region, seed: .random(in: 0 ... .max), saved: saved, at: now)
    }

    // MARK: Rounds

    private func advance() {
        // What the shelf says of an experiment under way, the next start puts right.
        guard !self.bench.isClosed else { return }
        let (now, present) = (self.context.now, self.context.regions())
        self.noteEnds(at: now)
        for region in self.injectors.keys.sorted() {
            if !present.contains(region) {
                self.injectors[region]?.stopAll(
                    because: "The Region has left the cluster.",
                    at: now
                )
            }
            let alarms = self.states(of: self.injectors[region]?.watchedAlarms ?? [], from: region)
            for effect in self.injectors[region]?.advance(to: now, alarms: alarms) ?? [] {
                self.perform(effect, in: region)
            }
            self.shelve(region)
        }
        guard self.timer == nil, !self.injectors.values.allSatisfy(\.isIdle) else { return }
        self.timer = self.context.loop.timer(afterNanoseconds: Self.lookEvery) {
            self.timer = nil
            self.advance()
        }
    }

    private func noteEnds(at now: WallTime) {
        for (region, action, fault) in self.faults {
            let news: FaultNews? =
                switch fault.end {
                case .byItself: .expired
                case .healed, .restarted, .withoutEffect, .removed: .healed
                case nil: fault.problem.map { .stuck($0) }
                }
            guard let news else { continue }
            self.faults.removeAll { $0.action == action }
            self.injectors[region]?.take(news, of: action, at: now)
        }
    }

    /// Alarms are found by region and name: templates are written for another account.
    private func states(of arns: [String], from own: String) -> [String: String] {
        var states: [String: String] = [:]
        let present = self.context.regions()
        for arn in arns {
            guard let parts = ARNParts(arn), let name = parts.name,
                present.contains(parts.region ?? own)
            else { continue }
            states[arn] = self.monitoring[parts.region ?? own].alarm(named: name)?.state.rawValue
        }
        return states
    }

    private func shelve(_ region: String) {
        guard let injector = self.injectors[region], injector.revision != self.shelved[region] ?? 0
        else { return }
        self.shelved[region] = injector.revision
        self.context.shelf.save(injector.saved, as: "fis-\(region)")
    }

    // MARK: Effects

    private func perform(_ effect: Effect, in region: String) {
        switch effect {
        case .tell(let text): self.context.note(text)
        case .survey(let experiment, let withTables):
            MainLoop.start {
                await self.survey(for: experiment, in: region, withTables: withTables)
            }
        case .inject(let action, let disruption, let span):
            MainLoop.start {
                await self.inject(disruption, lasting: span, for: action, in: region)
            }
        case .heal(let action):
            guard let fault = self.faults.first(where: { $0.action == action })?.fault else {
                return
            }
            MainLoop.start {
                await self.bench.heal(fault)
                self.advance()
            }
        }
    }

    private func survey(for experiment: String, in region: String, withTables: Bool) async {
        do throws(FaultError) {
            let inventory = try await self.bench.inventory(of: region, withTables: withTables)
            self.injectors[region]?.take(inventory, for: experiment, at: self.context.now)
        } catch {
            self.injectors[region]?.fail(experiment, because: error.message, at: self.context.now)
        }
        self.advance()
    }

    private func inject(
        _ disruption: Disruption,
        lasting span: Nanoseconds,
        for action: ActionID,
        in region: String
    ) async {
        let news: FaultNews
        do throws(FaultError) {
            let fault = try await self.bench.inject(disruption, lasting: span) {
                self.injectors[region]?.wants(action) == true
            }
            self.faults.append((region, action, fault))
            let started = ActionFault {
                ($0.id, $0.title, $0.measurements) = (
                    fault.name, fault.fault.title, fault.proof ?? []
                )
            }
            news = .injected(JSONValue(encoding: started))
        } catch {
            news = .refused(error.message)
        }
        self.injectors[region]?.take(news, of: action, at: self.context.now)
        self.advance()
    }
}
