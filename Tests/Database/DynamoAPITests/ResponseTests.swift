import DynamoAPI
import GlobalReplication
import HTTP
import JSON
import NodeCore
import Primitives
import Testing

/// All that a stream of responses yields.
private struct ResponseStream: Equatable {
    struct Facts: Equatable {
        var status: Int
        var body: String
        var keepsAlive: Bool
        var timestamp: String
    }

    var responses: [Facts] = []
    var error: HTTPError?

    init(_ input: [UInt8], _ cut: Cut) {
        var parser = ResponseParser()
        do throws(HTTPError) {
            for piece in cut.pieces(of: input) {
                parser.append(piece)
                while let response = try parser.next() { self.take(response, parser.bytes) }
            }
        } catch {
            self.error = error
        }
    }

    private mutating func take(_ response: HTTPResponse, _ bytes: [UInt8]) {
        self.responses.append(
            Facts(
                status: response.status,
                body: text(bytes[response.body]),
                keepsAlive: response.keepsAlive,
                timestamp: text(bytes[response.timestamp])
            )
        )
    }
}

@Suite("Responses") struct ResponseTests {
    @Test("a response round-trips with its body's CRC and a 52-character request ID")
    func roundTrip() throws {
        var writer = ResponseWriter(seed: 1)
        var out: [UInt8] = []
        let body = bytes("{\"Count\":1}")
        let note = ItemVersionInfo(
            timestamp: HybridTimestamp(time: 17, region: RegionID(2)),
            write: bytes("w1"),
            previousTimestamp: HybridTimestamp(time: 16, region: RegionID(0)),
            previousWrite: bytes("ends\r\nthe: line")
        )
        let fields = VersionHeaders.encodeHeaders(for: note)
        writer.appendResponse(ResponseHead(status: 200), body: body, fields: fields, to: &out)
        var parser = ResponseParser()
        parser.append(out)
        let response = try #require(try parser.next())
        #expect(response.status == 200 && response.keepsAlive)
        #expect(text(parser.bytes[response.timestamp]) == "17.2")
        #expect(text(parser.bytes[response.write]) == "w1")
        #expect(text(parser.bytes[response.previousTimestamp]) == "16.0")
        #expect(response.previousWrite.isEmpty, "what would end the line is left out")
        #expect(text(parser.bytes[response.contentType]) == "application/x-amz-json-1.0")
        #expect(Array(parser.bytes[response.body]) == body)
        let id = parser.bytes[response.requestID]
        #expect(id.count == 52)
        #expect(
            id.allSatisfy { (0x30...0x39).contains($0) || (0x41...0x56).contains($0) }
        )
        let head = text(parser.bytes[response.head])
        #expect(head.contains("\r\nx-amz-crc32: \(CRC32.checksum(body))\r\n"))
        #expect(head.contains("\r\nContent-Length: \(body.count)\r\n"))
        #expect(try parser.next() == nil)
        #expect(parser.isIdle)
    }

    @Test("a transaction's item versions are encoded in one header") func versions() throws {
        let timestamp = HybridTimestamp(time: .max, region: RegionID(2))
        let notes = [
            ItemVersionInfo(timestamp: timestamp, write: bytes("w1"), previousTimestamp: .zero),
            ItemVersionInfo(),
            ItemVersionInfo(write: bytes("-"), previousWrite: bytes("a,b/c%d e\r\né")),
            ItemVersionInfo(write: [], previousWrite: Array(repeating: 0x78, count: 257)),
        ]
        let last = "\(UInt64.max).2"
        let entries = [
            VersionHeaderEntry(
                timestamp: bytes(last),
                write: bytes("w1"),
                previousTimestamp: bytes("0.0")
            ),
            VersionHeaderEntry(),
            VersionHeaderEntry(write: bytes("-"), previousWrite: bytes("a,b/c%d e\r\né")),
            VersionHeaderEntry(),
        ]
        let responses = [
            VersionHeaders.encodeHeaders(
                for: .transactWriteItems(TransactWriteItemsResponse(versions: notes)),
                version: nil
            ),
            VersionHeaders.encodeHeaders(
                for: .transactGetItems(TransactGetItemsResponse(items: [], versions: notes)),
                version: nil
            ),
            VersionHeaders.encodeHeaders(
                for: .transactionCancelled(
                    notes.map { note in
                        var reason = CancellationReason.none
                        reason.version = note == ItemVersionInfo() ? nil : note
                        return reason
                    }
                )
            ),
        ]
        for fields in responses {
            #expect(
                text(fields)
                    == "\r\nx-atoll-versions: \(last)/w1/0.0/-,-/-/-/-,"
                    + "-/%2D/-/a%2Cb%2Fc%25d%20e%0D%0A%C3%A9,-/-/-/-"
            )
            var writer = ResponseWriter(seed: 1)
            var out: [UInt8] = []
            writer.appendResponse(ResponseHead(status: 200), body: [], fields: fields, to: &out)
            var parser = ResponseParser()
            parser.append(out)
            let response = try #require(try parser.next())
            #expect(VersionHeaders.parseEntries(in: parser.bytes[response.versions]) == entries)
        }
        for malformed in [
            "", "1.0/w/-", "1.0/w/-/-/-", "-/-/-/-,", "-/%2/-/-", "-/%zz/-/-", "-//-/-",
        ] {
            #expect(VersionHeaders.parseEntries(in: bytes(malformed)[...]) == nil, "\(malformed)")
        }
        #expect(VersionHeaders.encodeHeaders(for: .transactionCancelled([.none])).isEmpty)
    }

    @Test("100 actions fit into a head, with names if these are short") func longVersions() throws {
        for (count, isNamed) in [(36, true), (256, false)] {
            let timestamp = HybridTimestamp(time: .max, region: RegionID(.max))
            let write = [UInt8](repeating: 0x2C, count: count / 3)
            let note = ItemVersionInfo(
                timestamp: timestamp,
                write: write,
                previousTimestamp: timestamp,
                previousWrite: write
            )
            let notes = Array(repeating: note, count: 100)
            var writer = ResponseWriter(seed: 1)
            var out: [UInt8] = []
            let reply = OperationResponse.transactWriteItems(
                TransactWriteItemsResponse(versions: notes)
            )
            let fields = VersionHeaders.encodeHeaders(for: reply, version: nil)
            writer.appendResponse(ResponseHead(status: 200), body: [], fields: fields, to: &out)
            var parser = ResponseParser()
            parser.append(out)
            let response = try #require(try parser.next())
            let entries = try #require(
                VersionHeaders.parseEntries(in: parser.bytes[response.versions])
            )
            #expect(entries.count == 100 && entries.allSatisfy { !$0.timestamp.isEmpty })
            #expect(entries.allSatisfy { $0.write == (isNamed ? write : []) })
        }
    }

    @Test("ids do not repeat, and the same seed gives the same ids") func requestIDs() throws {
        var ids: Set<String> = []
        var writers = [ResponseWriter(seed: 9), ResponseWriter(seed: 9)]
        for _ in 0..<1_000 {
            var outs: [[UInt8]] = [[], []]
            for index in 0..<2 {
                writers[index].appendResponse(ResponseHead(status: 400), body: [], to: &outs[index])
            }
            #expect(outs[0] == outs[1])
            ids.insert(text(outs[0]))
        }
        #expect(ids.count == 1_000)
    }

    @Test("an error closes the connection with its status")
    func writesErrors() throws {
        var writer = ResponseWriter(seed: 1)
        for error in [HTTPError.badChunk, .headTooLarge, .bodyTooLarge, .unknownExpectation] {
            var out: [UInt8] = []
            writer.appendErrorResponse(error, to: &out)
            let stream = ResponseStream(out, .whole)
            #expect(stream.responses.map(\.status) == [error.status])
            #expect(stream.responses.map(\.keepsAlive) == [false])
        }
    }

    @Test("a body that is too large is refused without another one") func rejectsSilently() {
        var writer = ResponseWriter(seed: 1)
        var out: [UInt8] = []
        writer.appendErrorResponse(HTTPError.bodyTooLarge, to: &out)
        #expect(text(out).hasPrefix("HTTP/1.1 413 Request Entity Too Large\r\n"))
        #expect(text(out).hasSuffix("\r\nContent-Length: 0\r\n\r\n"))
        #expect(!text(out).contains("Content-Type"))
    }

    @Test("responses have a Date header once the host supplies the time") func dates() {
        var writer = ResponseWriter(seed: 1)
        writer.updateDateHeader(WallTime(nanoseconds: 1_431_379_293_291_000_000))
        var out: [UInt8] = []
        writer.appendResponse(ResponseHead(status: 200), body: [], to: &out)
        #expect(text(out).contains("\r\nDate: Mon, 11 May 2015 21:21:33 GMT\r\n"))
    }

    static let several =
        "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n"
        + "x-atoll-stamp: s\r\n\r\nhi"
        + "HTTP/1.1 503\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n"
        + "HTTP/1.1 204 No Content\r\n\r\nHTTP/1.1 304 Not Modified\r\nContent-Length: 5\r\n\r\n"
        + "HTTP/1.1 200 \r\nConnection: close\r\nContent-Length: 0\r\n\r\n"

    @Test("consecutive responses parse identically wherever the stream is split")
    func cutsAnywhere() {
        let input = bytes(Self.several)
        let whole = ResponseStream(input, .whole)
        #expect(whole.error == nil)
        #expect(whole.responses.map(\.status) == [200, 503, 204, 304, 200])
        #expect(whole.responses.map(\.body) == ["hi", "abcde", "", "", ""])
        #expect(whole.responses.map(\.keepsAlive) == [true, true, true, true, false])
        #expect(whole.responses[0].timestamp == "s")
        #expect(ResponseStream(input, .everyByte) == whole)
        for index in input.indices { #expect(ResponseStream(input, .at(index)) == whole) }
    }

    @Test("a body without a length, or one that is cut, is never complete")
    func isIncomplete() {
        let open = bytes("HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\n\r\nall of it")
        #expect(ResponseStream(open, .everyByte) == ResponseStream([], .whole))
        let cut = bytes("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nfour")
        #expect(ResponseStream(cut, .whole) == ResponseStream([], .whole))
    }

    @Test("the answer to HEAD has no body") func responsesHead() throws {
        var parser = ResponseParser()
        parser.append(bytes("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n"))
        let response = try #require(try parser.next(isHeadResponse: true))
        #expect(response.body.isEmpty && parser.isIdle)
    }

    @Test(
        "a malformed response gives the same error whole or byte by byte",
        arguments: [
            Example("HTTP/1.1 20 OK\r\n\r\n", HTTPError.badStatusLine),
            Example("HTTP/1.1 2000 OK\r\n\r\n", .badStatusLine),
            Example("HTTP/1.1 099 OK\r\n\r\n", .badStatusLine),
            Example("HTTP/1.1  200 OK\r\n\r\n", .badStatusLine),
            Example("HTTP/1.1 200 \u{1}\r\n\r\n", .badStatusLine),
            Example("HTTP/1.1 101 Switching\r\n\r\n", .badStatusLine),
            Example("HTTP/3.0 200 OK\r\n\r\n", .unsupportedVersion),
            Example("nonsense that is long\r\n\r\n", .unsupportedVersion),
            Example("HTTP/1.1 200 OK\nA: b\n\n", .badLineEnding),
            Example(
                "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n",
                .ambiguousLength
            ),
            Example(
                "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
                .badContentLength
            ),
            Example("HTTP/1.1 200 OK\r\nA : b\r\n\r\n", .badHeader),
            Example("HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", .badTransferEncoding),
        ]
    )
    func rejects(example: Example<HTTPError>) {
        #expect(ResponseStream(bytes(example.text), .whole).error == example.outcome)
        #expect(ResponseStream(bytes(example.text), .everyByte).error == example.outcome)
    }

    @Test("a relayed response keeps status, headers and body") func relays() throws {
        var writer = ResponseWriter(seed: 3)
        var out: [UInt8] = []
        writer.appendResponse(
            ResponseHead(status: 400, keepsAlive: false),
            body: bytes("{}"),
            fields: bytes("\r\nx-atoll-stamp: x"),
            to: &out
        )
        var parser = ResponseParser()
        parser.append(out)
        let response = try #require(try parser.next())
        var relayed: [UInt8] = []
        parser.appendProxiedResponse(response, keepsAlive: true, to: &relayed)
        let read = ResponseStream(relayed, .whole)
        #expect(read.responses.map(\.status) == [400])
        #expect(read.responses.map(\.body) == ["{}"])
        #expect(read.responses.map(\.keepsAlive) == [true])
        #expect(read.responses.map(\.timestamp) == ["x"])
        #expect(text(relayed).contains(text(parser.bytes[response.requestID])))
    }

    @Test("a long connection does not keep what it was answered") func forgets() throws {
        let large =
            bytes("HTTP/1.1 200 OK\r\nContent-Length: 390000\r\n\r\n")
            + [UInt8](repeating: 0x78, count: 390_000)
        let small = bytes("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi")
        var parser = ResponseParser()
        for reply in [large, large, small, large, small, small] {
            // As a gateway does: asked once an answer, and not again before the next has begun.
            for piece in Cut.random(SplitMix64(seed: 5), max: 65_536).pieces(of: reply) {
                parser.append(piece)
                guard let response = try parser.next() else { continue }
                #expect(parser.bytes[response.body].count == reply.count - response.head.count)
            }
            #expect(parser.bytes.count == reply.count)
        }
        parser.append(large)
        #expect(try parser.next() != nil)
        parser.discardResponse()
        #expect(parser.isIdle && parser.bytes.capacity <= 16_384)
    }

    @Test("every mutated stream gives the same responses and error however it is cut")
    func fuzz() {
        let input = bytes(Self.several)
        let hazards = [
            "\r\n", "\n", "\0", "Content-Length: 9\r\n", "Transfer-Encoding: chunked\r\n", " ",
            "0\r\n",
            "HTTP/1.1 200 OK\r\n", "ffffffffff",
        ].map(bytes)
        let seed: UInt64 = 0x5EED_0002
        var random = SplitMix64(seed: seed)
        for round in 0..<fuzzCount(60_000) {
            let mutant = mutated(input, &random, hazards: hazards)
            let cut = Cut.random(SplitMix64(seed: random.next()), max: 50)
            if ResponseStream(mutant, .whole) != ResponseStream(mutant, cut) {
                Issue.record("seed \(seed), round \(round): \(text(mutant))")
            }
        }
    }
}
