import Foundation
import HTTP
import SigV4
import Testing

/// The example of "Transferring Payload in Multiple Chunks" in S3's API reference.
@Suite("Bodies in signed chunks") struct ChunkTests {
    private static let chunks = [
        (65_536, "ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648"),
        (1_024, "0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497"),
        (0, "b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9"),
    ].map { (size: Int, signature: String) -> String in
        let data = String(repeating: "a", count: size)
        return "\(String(size, radix: 16));chunk-signature=\(signature)\r\n\(data)\r\n"
    }

    private func example(_ order: [Int] = [0, 1, 2]) -> Example {
        let body = order.map { Self.chunks[$0] }.joined()
        let authorization = [
            "Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request",
            "SignedHeaders=content-encoding;content-length;host;x-amz-content-sha256;x-amz-date;"
                + "x-amz-decoded-content-length;x-amz-storage-class",
            "Signature=4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9",
        ].joined(separator: ",")
        let lines = [
            "PUT /examplebucket/chunkObject.txt HTTP/1.1", "Host: s3.amazonaws.com",
            "x-amz-date: 20130524T000000Z", "x-amz-storage-class: REDUCED_REDUNDANCY",
            "Authorization: AWS4-HMAC-SHA256 \(authorization)",
            "x-amz-content-sha256: STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
            "Content-Encoding: aws-chunked", "x-amz-decoded-content-length: 66560",
            "Content-Length: \(body.utf8.count)", "", body,
        ]
        return Example(testDescription: "chunks", text: lines.joined(separator: "\r\n"))
    }

    private func fault(_ example: Example) throws -> SignatureError.Kind? {
        let secret = SigningSecret("wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY")
        let door = Door(key: "AKIAIOSFODNN7EXAMPLE", secret: secret, service: "s3")
        return try door.fault(example, after: 1_369_353_600 - 1_440_938_160)?.kind
    }

    @Test("the published example verifies, and is joined") func published() throws {
        #expect(try self.fault(self.example()) == nil)
        let sent = try #require(Parsed(Array(self.example().text.utf8)))
        let body = try #require(ChunkedBody(sent.request, sent.bytes))
        let joined = try #require(Parsed(body.dechunkedRequest(sent.request, sent.bytes)))
        #expect(joined.request.contentEncoding.isEmpty)
        #expect(Array(joined.bytes[joined.request.body]) == [UInt8](repeating: 0x61, count: 66_560))
    }

    @Test("no chunk can be changed, moved or left out") func changed() throws {
        let changed = [
            self.example().with("a\r\n400;", "b\r\n400;"), self.example().with("9df9", "9df8"),
            self.example().with("\r\n400;", "\r\n3ff;"), self.example([1, 0, 2]),
            self.example([0, 2]), self.example([0, 1]),
        ]
        for example in changed { #expect(try self.fault(example) == .invalid) }
    }
}
