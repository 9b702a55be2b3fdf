import EventLoop
import HTTP

/// A collector's answer to one batch, while it arrives.
struct CollectorReply {
    private var parser = ResponseParser()
    private var isGarbled = false
    /// Nil without a whole answer.
    private(set) var status: Int?
    /// How many of the batch's spans it does not say that it has.
    private(set) var lost = UInt64.max

    /// Takes what has arrived, nothing at the connection's end; says whether that was all.
    mutating func take(_ bytes: [UInt8]) -> Bool {
        self.parser.append(bytes)
        do throws(HTTPError) {
            let response = bytes.isEmpty ? self.parser.last() : try self.parser.next()
            guard let response else { return bytes.isEmpty }
            self.status = response.status
            guard (200..<300).contains(response.status) else { return true }
            self.lost = OTLP.rejected(in: Array(self.parser.bytes[response.body]))
        } catch {
            self.isGarbled = true
        }
        return true
    }

    /// What people are told; nil when all was taken.
    func fault(_ failure: QuestionFailure?) -> String? {
        if let status = self.status {
            guard self.lost > 0 else { return nil }
            return self.lost == .max ? "it returned status \(status)" : "it rejects spans"
        }
        if case .unreachable = failure { return "the connection failed" }
        if case .timedOut = failure { return "it is not responding" }
        let what = self.isGarbled ? "its response is not HTTP/1.1" : "it closed the connection"
        return what + "; OTLP over HTTP is usually at port 4318, and 4317 is gRPC"
    }
}
