import CommandKit
public import HTTPClient

extension HTTPClient {
    /// Asks every node that runs for a page, all at once; nil for those that gave no answer.
    @MainLoop public func ask(
        _ nodes: [NodeProcess],
        _ target: String,
        timeoutMilliseconds: UInt64
    ) async -> [HTTPAnswer?] {
        let asked = nodes.filter(\.answers)
        let results = await self.gather(
            asked.map {
                Request("GET", target, port: $0.port, timeoutMilliseconds: timeoutMilliseconds)
            }
        )
        var answers = [HTTPAnswer?](repeating: nil, count: nodes.count)
        for (node, result) in zip(asked, results) {
            guard case .success(let answer) = result, answer.status == 200 else { continue }
            answers[node.index] = answer
        }
        return answers
    }
}
