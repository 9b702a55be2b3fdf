import JSON
import Primitives
import Topology

/// One invocation of a function.
struct Invocation {
    enum Result {
        case returned([UInt8])
        /// The function raised an error, crashed or timed out; the bytes are Lambda's error object.
        case failed([UInt8])
        case throttled
    }

    /// The time that an invocation lost here, and would not have lost on Lambda.
    final class Delay {
        /// The wait for Atoll's limit on processes.
        var byLimit: Nanoseconds = 0
        /// The wait of its process for a processor, including that of a cold start.
        var byMachine: Nanoseconds = 0

        var total: Nanoseconds { self.byLimit + self.byMachine }
    }

    /// The header in which the run gives all attempts of one event the same ID, as Lambda does.
    static let idHeader = "x-atoll-request-id"

    var id = Self.makeID()
    var event: [UInt8] = []
    /// Whether the router sent the request, and may move customers if the response is late.
    var isHealthCheck = false
    var delay = Delay()
    /// The time at which the invocation entered its current queue.
    var queuedAt: Nanoseconds = 0
    /// The request that caused the invocation.
    let caller: PendingResponse
    let complete: (Result) -> Void

    static func makeID() -> String {
        ResourceID(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max)).text
    }

    func fail(type: String, message: String) {
        let error: JSONValue = ["errorType": .string(type), "errorMessage": .string(message)]
        self.complete(.failed(error.serialized()))
    }
}
