import DynamoAPI
import NodeCore
import Primitives

/// Timers and requests with timeouts, for simulated programs that run beside the cluster.
final class BackgroundClient {
    private static let timeout: Nanoseconds = .seconds(3)

    let world: SimulatedCluster
    var random: SplitMix64
    /// Unowned, because the clients may own this object's owner; the run keeps them alive.
    private unowned let clients: SimulatedClients

    init(_ clients: SimulatedClients, seed: UInt64) {
        self.world = clients.world
        self.clients = clients
        self.random = SplitMix64(seed: seed)
    }

    /// The true wall-clock time.
    var now: WallTime { WallTime(nanoseconds: self.world.exactTime) }

    func schedule(after span: Nanoseconds, _ task: @escaping () -> Void) {
        self.world.schedule(after: span, task)
    }

    /// Sends a request once to a random node, passing nil to `done` if the outcome is unknown.
    func send(
        _ operation: DynamoAPI.Operation,
        in region: Int,
        _ done: @escaping (Result<OperationResponse, ServiceError>?) -> Void
    ) {
        var waiting = Optional(done)
        self.schedule(after: Self.timeout) { waiting.take()?(nil) }
        let machine = self.random.pick(from: self.world.machines(in: region))
        self.clients.sendAdminRequest(operation, at: machine) { [unowned self] reply in
            // Complete between turns, and back off if the node is dead.
            self.schedule(after: .milliseconds(machine.isAlive ? 1 : 20)) {
                switch reply {
                case .success(let response, _): waiting.take()?(.success(response))
                case .failure(let error) where error.kind.status == 400 && error.throttling == nil:
                    waiting.take()?(.failure(error))
                case .failure, .relayed, .notLeader: waiting.take()?(nil)
                }
            }
        }
    }

    /// Retries a request until it gets a definite response.
    func sendWithRetries(
        _ operation: DynamoAPI.Operation,
        in region: Int,
        _ done: @escaping (Result<OperationResponse, ServiceError>) -> Void
    ) {
        self.send(operation, in: region) { [unowned self] result in
            if let result { return done(result) }
            self.schedule(after: .milliseconds(30)) { [unowned self] in
                self.sendWithRetries(operation, in: region, done)
            }
        }
    }
}
