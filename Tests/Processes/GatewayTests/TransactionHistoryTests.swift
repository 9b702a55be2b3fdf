import History
import TestSupport
import Testing

/// Parts of transactions as `PutItem` and its like are written, without their closing brace.
private let put = #"{"TableName":"tab","Item":{"pk":{"S":"a"},"w":{"S":"w9"}}"#
private let key = #"{"TableName":"tab","Key":{"pk":{"S":"k"}}"#
private let otherKey = key.replacing(#"{"S":"k"}"#, with: #"{"S":"c"}"#)

@Suite("A gateway's history tells of transactions part by part") struct TransactionHistoryTests {
    private let writes =
        #"{"TransactItems":[{"Put":\#(put)}},{"Update":\#(key),"UpdateExpression":"ADD n :n","#
        + #""ExpressionAttributeValues":{":n":{"N":"1"}}}},{"ConditionCheck":\#(otherKey),"#
        + #""ConditionExpression":"attribute_not_exists(pk)"}}]}"#

    /// What is recorded when a node answers so.
    private func record(
        _ operation: String,
        _ body: String,
        _ response: FakeNode.Response
    ) throws -> History {
        let recording = try Recording()
        for node in recording.nodes {
            let responder = node.responder
            node.responder = { name, body in
                name == operation ? response : responder?(name, body) ?? response
            }
        }
        #expect(try recording.ask(operation, body).status == response.status)
        return try recording.history()
    }

    private func ends(_ history: History) -> [HistoryEvent] {
        history.events.filter { event in
            if case .invoke = event { false } else { true }
        }
    }

    @Test("a transaction records its writes, replaced versions and condition results")
    func committed() throws {
        var history = try self.record(
            "TransactWriteItems",
            self.writes,
            FakeNode.Response(
                200,
                "{}",
                ["x-atoll-versions: 18.1/w9/-/-,19.1/-/17.1/w%2C7,-/-/-/-"]
            )
        )
        let invocations = history.events.compactMap { event in
            if case .invoke(let invocation) = event { invocation } else { nil }
        }
        #expect(invocations.map(\.transaction) == [1, 1, 1])
        #expect(invocations.map(\.operation) == [.put, .update, .get])
        #expect(invocations.map(\.isConsistent) == [false, false, true])
        #expect(invocations[2].condition == .exists(false))
        let (w7, w9) = (history.names.internWrite("w,7"), history.names.internWrite("w9"))
        let own = history.names.internWrite("operation-2")
        let ends = self.ends(history)
        guard case .ok(let put) = ends[0], case .ok(let update) = ends[1],
            case .ok(let check) = ends[2]
        else {
            Issue.record("\(history.events)")
            return
        }
        #expect(put.write == .write(w9) && put.previous == .nothing)
        #expect(put.timestamp == HistoryTimestamp(18, 1))
        #expect(update.write == .write(own) && update.previous == .write(w7))
        #expect(check.write == .nothing && check.timestamp == nil)
    }

    @Test("a cancelled transaction records a version only for its failed condition")
    func cancelled() throws {
        var history = try self.record(
            "TransactWriteItems",
            self.writes,
            FakeNode.Response(
                400,
                #"{"__type":"com.amazonaws.dynamodb.v20120810#TransactionCanceledException","#
                    + #""CancellationReasons":[{"Code":"None"},{"Code":"TransactionConflict"},"#
                    + #"{"Code":"ConditionalCheckFailed"}]}"#,
                ["x-atoll-versions: -/-/-/-,-/-/-/-,-/-/17.1/w7"]
            )
        )
        let rejections = self.ends(history).compactMap { event in
            if case .fail(let rejection) = event { rejection } else { nil }
        }
        #expect(
            rejections.map { history.names.displayName($0.error) } == [
                "TransactionCanceledException", "TransactionCanceledException",
                FailedOperation.conditionFailed,
            ]
        )
        let w7 = history.names.internWrite("w7")
        #expect(rejections.map(\.previous) == [.unknown, .unknown, .write(w7)])
    }

    @Test("the writes of an idempotent retry are recorded with an unknown outcome")
    func repeated() throws {
        let history = try self.record(
            "TransactWriteItems",
            self.writes,
            FakeNode.Response(200, "{}", ["x-atoll-versions: -/-/-/-,-/-/-/-,-/-/-/-"])
        )
        guard case .info = self.ends(history)[0], case .info = self.ends(history)[1],
            case .ok(let check) = self.ends(history)[2]
        else {
            Issue.record("\(history.events)")
            return
        }
        #expect(check.write == .unknown)
    }

    @Test("after a server error, writes have an unknown outcome and checks have failed")
    func lost() throws {
        let history = try self.record(
            "TransactWriteItems",
            self.writes,
            FakeNode.Response(500, #"{"__type":"InternalServerError"}"#)
        )
        guard case .info = self.ends(history)[0], case .info = self.ends(history)[1],
            case .fail = self.ends(history)[2]
        else {
            Issue.record("\(history.events)")
            return
        }
    }

    @Test("a transactional read records each version, and a tombstone as an absent item")
    func read() throws {
        let projected = key + #","ProjectionExpression":"n"}}"#
        var history = try self.record(
            "TransactGetItems",
            #"{"TransactItems":[{"Get":\#(key)}},{"Get":\#(key)}},{"Get":\#(projected)]}"#,
            FakeNode.Response(
                200,
                #"{"Responses":[{"Item":{"pk":{"S":"k"}}},{},{}]}"#,
                ["x-atoll-versions: 17.1/w7/-/-,18.1/-/-/-,19.1/-/-/-"]
            )
        )
        let reads = self.ends(history).compactMap { event in
            if case .ok(let completion) = event { completion } else { nil }
        }
        let w7 = history.names.internWrite("w7")
        #expect(reads.map(\.write) == [.write(w7), .nothing, .unknown])
        #expect(reads.map(\.timestamp?.time) == [17, 18, 19])
    }

    @Test("a key that the node refuses keeps all from happening, and nothing is recorded")
    func unfit() throws {
        let bad = key.replacing(#"{"S":"k"}"#, with: #"{"N":"1"}"#)
        let history = try self.record(
            "TransactGetItems",
            #"{"TransactItems":[{"Get":\#(key)}},{"Get":\#(bad)}}]}"#,
            FakeNode.Response(400, #"{"__type":"ValidationException"}"#)
        )
        #expect(history.events.isEmpty)
    }
}
