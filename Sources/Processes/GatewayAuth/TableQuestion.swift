import Authorization
import EventLoop
import HTTP
import HTTPClient
import JSON

/// Asks all nodes of a region at once what their catalogs say of a table.
///
/// The leader's word ends it. Without a leader the latest copy counts: reads go on in such a
/// region, and so must their policies.
final class TableQuestion {
    struct Answer {
        var table: JSONValue
        var catalogVersion: UInt64
        var leads: Bool
    }

    private var open: Int
    private var latest: Answer?
    private var done: ((Answer?) -> Void)?

    private static let patience: UInt64 = 1_000_000_000

    private init(open: Int, _ done: @escaping (Answer?) -> Void) {
        self.open = open
        self.done = done
    }

    /// `done` hears nil when no node has answered.
    static func ask(
        of place: TablePlace,
        at ports: [UInt16],
        on loop: EventLoop,
        _ done: @escaping (Answer?) -> Void
    ) {
        guard !ports.isEmpty else { return done(nil) }
        let query =
            switch place.mark {
            case .name(let name): "table=" + PercentCoding.encoded(String(name.prefix(256)))
            case .partition(let id): "partition=\(id)"
            }
        let request = HTTPRequestBuilder.control(
            "GET",
            "/_atoll/access?" + query,
            host: "127.0.0.1"
        )
        let question = TableQuestion(open: ports.count, done)
        for port in ports {
            loop.exchange(request.bytes(), port: port, timeout: self.patience) {
                question.take(Self.answer((try? $0.get())?.json))
            }
        }
    }

    /// Nil also of a node that has no catalog yet: it knows of no table, and of no policy.
    private static func answer(_ json: JSONValue?) -> Answer? {
        guard let table = json?["table"], let version = json?["catalogVersion"]?.uint64 else {
            return nil
        }
        let leads = json?["leads"]?.bool == true
        return version > 0 || leads
            ? Answer(table: table, catalogVersion: version, leads: leads) : nil
    }

    private func take(_ answer: Answer?) {
        self.open -= 1
        if let answer, answer.catalogVersion >= self.latest?.catalogVersion ?? 0 {
            self.latest = answer
        }
        guard self.open == 0 || answer?.leads == true else { return }
        self.done.take()?(self.latest)
    }
}
