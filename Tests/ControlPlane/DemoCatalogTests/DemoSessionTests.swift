import CommandKit
import DemoCatalog
import EventLoop
import JSON
import Testing

/// Plays actions against a server that returns the statuses in turn, with the request's number.
private func play(_ actions: [JSONValue], statuses: [Int] = []) throws -> (
    log: [String], sent: [String]
) {
    try MainLoop.run { loop -> ([String], [String]) in
        var (log, sent): ([String], [String]) = ([], [])
        do {
            let server = try loop.listen(port: 0) { tcp in
                tcp.onRead = { bytes in
                    let status = statuses.dropFirst(sent.count).first ?? 500
                    let words = String(decoding: bytes, as: UTF8.self).split(separator: " ")
                    sent.append(words.prefix(2).joined(separator: " "))
                    let head = "HTTP/1.1 \(status) X\r\nContent-Length: 7\r\n\r\n"
                    tcp.write(Array("\(head){\"n\":\(sent.count)}".utf8))
                }
            }
            defer { server.close() }
            let session = DemoSession(
                try #require(Demo.all.first { $0.file["diagram"] == nil }),
                table: "t",
                regions: ["x"],
                port: server.port,
                on: loop
            )
            for action in actions { log += try await session.perform(action) }
        } catch {
            log.append("\(error)")
        }
        return (log, sent)
    }
}

@Suite(.serialized) struct DemoSessionTests {
    @Test func aPathMapsFiltersAndSums() throws {
        let items: JSONValue = [["id": ["S": "w"], "n": "1"], ["id": ["S": "x"], "n": "2"]]
        let select: JSONValue = [
            "sum": "$it.n.sum()", "one": "$it.id/S={a}.0.n", "no": "$absent.count()",
        ]
        #expect(
            try play([["value": items, "select": select, "log": "{it}"]]).log == ["one=2 sum=3"]
        )
    }

    @Test func aCheckFailsOnAWrongOrAbsentValue() throws {
        let actions: [JSONValue] = [
            ["value": 1, "is": 2], ["value": 1, "isNot": 1], ["value": 1, "above": 1],
            ["value": 1, "below": 1], ["value": "$absent", "isNot": 1],
            ["value": 1, "isNot": "$absent"], ["value": "$absent", "is": []],
        ]
        for action in actions {
            #expect(try play([action]).log.joined().contains("the demo expects"))
        }
    }

    @Test func aWaitLogsItsLastAttemptAndAnUndoRepeatsOnlyWhileBusy() throws {
        let action: JSONValue = [
            "http": "GET /", "select": "$it.n", "is": 2, "waits": true, "log": "{it}",
            "undo": ["http": "DELETE /{it}"],
        ]
        let revert: JSONValue = ["revert": "all"]
        let (log, sent) = try play([action, revert, revert], statuses: [200, 200, 409, 404])
        #expect(log == ["2"])
        #expect(sent == ["GET /", "GET /", "DELETE /2", "DELETE /2"])
    }
}
