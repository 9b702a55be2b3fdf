import DynamoAPI
import NodeCore
import Primitives

/// How programs beside the cluster wait and ask: any node of a region, and not for ever.
final class Errands {
    private static let patience: Nanoseconds = .seconds(3)

    let world: World
    var random: SplitMix64
    /// The run owns them, and they may own whoever runs errands.
    private unowned let clients: Clients

    init(_ clients: Clients, seed: UInt64) {
        self.world = clients.world
        self.clients = clients
        self.random = SplitMix64(seed: seed)
    }

    /// What a wall clock shows that is right.
    var now: WallTime { WallTime(nanoseconds: self.world.exactTime) }

    func after(_ span: Nanoseconds, _ errand: @escaping () -> Void) {
        self.world.after(span, errand)
    }

    /// Asks once; `done` hears nil when nobody knows what came of it, or still will.
    func ask(
        _ operation: DynamoAPI.Operation,
        in region: Int,
        _ done: @escaping (Result<OperationResponse, ServiceError>?) -> Void
    ) {
        var waiting = Optional(done)
        self.after(Self.patience) { waiting.take()?(nil) }
        let machine = self.random.one(of: self.world.machines(in: region))
        self.clients.administer(operation, at: machine) { [unowned self] answer in
            // Between two turns, and not at once where the node is dead.
            self.after(.milliseconds(machine.isAlive ? 1 : 20)) {
                switch answer {
                case .success(let response, _): waiting.take()?(.success(response))
                case .failure(let error) where error.kind.status == 400 && error.throttling == nil:
                    waiting.take()?(.failure(error))
                case .failure, .relayed, .notLeader: waiting.take()?(nil)
                }
            }
        }
    }

    /// Asks until there is an answer.
    func insist(
        _ operation: DynamoAPI.Operation,
        in region: Int,
        _ done: @escaping (Result<OperationResponse, ServiceError>) -> Void
    ) {
        self.ask(operation, in: region) { [unowned self] result in
            if let result { return done(result) }
            self.after(.milliseconds(30)) { [unowned self] in
                self.insist(operation, in: region, done)
            }
        }
    }
}
