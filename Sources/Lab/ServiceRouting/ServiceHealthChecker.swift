import ControlAPI
import DNSFailover
import EventLoop
import HTTP
import Primitives
import Synchronization

/// Checks every copy over the same link as its customers.
struct ServiceHealthChecker {
    /// The path that must return 2xx or 3xx, as on Route 53; if nil, any response to `/` passes.
    let path: String?
    let settings: RoutingSettings
    let shared: SharedRoutingState
    let loop: EventLoop

    func start() -> LoopTimer {
        let links = self.shared.state.withLock { $0.links.indices }
        return self.loop.startTimer(afterNanoseconds: 0, everyNanoseconds: self.settings.interval) {
            for index in links {
                let deadline = self.loop.now + self.settings.timeout
                let delay = min(self.shared.link(index).delay, self.settings.timeout)
                self.loop.startTimer(afterNanoseconds: delay) { self.queue(index, by: deadline) }
            }
        }
    }

    /// Lets a check wait for its turn among the customers' calls.
    private func queue(_ index: Int, by deadline: Nanoseconds) {
        let now = self.loop.now
        let wait = self.shared.state.withLock { $0.admitHealthCheck(link: index, now: now) }
        guard wait > 0 else { return self.check(index, by: deadline) }
        self.loop.startTimer(afterNanoseconds: min(wait, deadline - min(deadline, now))) {
            // A timer may fire just before the deadline, which would leave no time for the call.
            guard now + wait < deadline else {
                return self.finish(index, passed: false, deadline: deadline)
            }
            self.check(index, by: deadline)
        }
    }

    private func check(_ index: Int, by deadline: Nanoseconds) {
        let (link, now) = (self.shared.link(index), self.loop.now)
        guard link.reachability == .reachable, now < deadline else {
            return self.finish(index, passed: false, deadline: deadline)
        }
        let host = "localhost:\(link.port)"
        var request = HTTPRequestBuilder(method: "GET", target: self.path ?? "/", host: host)
        request.setHeader("User-Agent", "atoll-health-check")
        request.setHeader("Connection", "close")
        self.loop.callService(request.serialize(), port: link.port, timeout: deadline - now) {
            let passed = (try? $0.get()).map { self.path == nil || $0.status < 400 } ?? false
            self.finish(index, passed: passed, deadline: deadline)
        }
    }

    private func finish(_ index: Int, passed: Bool, deadline: Nanoseconds) {
        let link = self.shared.link(index)
        let passed = passed && link.reachability == .reachable
        let wait = link.reachability == .silent ? deadline - min(deadline, self.loop.now) : 0
        self.loop.startTimer(afterNanoseconds: wait) {
            let now = self.loop.now
            self.shared.state.withLock {
                $0.updateRouter(now: now) {
                    $0.recordHealthCheck(link.region, passed: passed, now: $1)
                }
            }
        }
    }
}
