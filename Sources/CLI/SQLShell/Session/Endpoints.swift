import CommandKit
import HTTPClient
import JSON

/// When a version was written, and where.
struct Origin: Equatable {
    var time: UInt64
    var region: String
}

/// Asks the endpoints of a cluster's regions, several at once.
struct Endpoints {
    let cluster: ClusterState
    /// Milliseconds that a region has for its answer.
    var patience: UInt64 = 10_000

    struct Question: Sendable {
        var region: String
        var operation: String
        var body: JSONValue
        var tellsStamp = false
    }

    struct Answer: Sendable {
        var json: JSONValue
        /// Nanoseconds.
        var elapsed: UInt64
        /// `time.rank` of the item that was read, where it was asked for.
        var stamp: String
    }

    /// What a region says instead of an answer.
    struct Refusal: Error, Equatable {
        /// The error's name; empty when the region gave no answer.
        var name = ""
        var message: String
        /// What was asked may have been done, or may still be.
        var isUnknown = false
    }

    var regions: [String] { self.cluster.regions.map(\.name) }

    func ask(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) throws(ClusterError) -> Result<Answer, Refusal> {
        try self.ask([Question(region: region, operation: operation, body: body)])[0]
    }

    /// The same where a loop that cannot be had is one more way to get no answer.
    func answer(
        _ operation: String,
        _ body: JSONValue,
        in region: String
    ) -> Result<Answer, Refusal> {
        do throws(ClusterError) {
            return try self.ask(operation, body, in: region)
        } catch {
            return .failure(Refusal(message: error.message))
        }
    }

    func ask(_ questions: [Question]) throws(ClusterError) -> [Result<Answer, Refusal>] {
        let asked = questions.map { question in
            HTTPClient.Question(
                question.operation,
                question.body,
                port: self.cluster.regions.first { $0.name == question.region }?.port ?? 0,
                tellsStamp: question.tellsStamp
            )
        }
        let patience = self.patience
        let results = try MainLoop.run { loop in
            await HTTPClient(loop).dynamoDB(
                asked,
                timeoutMilliseconds: patience,
                until: { Interrupt.hasCome }
            )
        }
        return results.map(Self.result)
    }

    private static func result(_ result: HTTPResult) -> Result<Answer, Refusal> {
        switch result {
        case .failure(let failure):
            return .failure(
                Refusal(message: failure.description, isUnknown: failure != .refused)
            )
        case .success(let answer):
            let json = answer.json ?? .null
            guard answer.status == 200 else {
                return .failure(
                    Refusal(
                        name: json.errorName ?? "",
                        message: json.errorMessage ?? "status \(answer.status)",
                        isUnknown: answer.status >= 500
                    )
                )
            }
            return .success(Answer(json: json, elapsed: answer.elapsed, stamp: answer.stamp))
        }
    }

    /// Who gave a version its stamp, and when; nil for what is no stamp.
    func origin(ofStamp stamp: String) -> Origin? {
        let parts = stamp.split(separator: ".")
        // Regions have ports in the order of their ranks.
        let byRank = self.cluster.regions.sorted { $0.port < $1.port }
        guard parts.count == 2, let time = UInt64(parts[0]), let rank = Int(parts[1]),
            rank < byRank.count
        else { return nil }
        return Origin(time: time, region: byRank[rank].name)
    }
}
