import CommandKit
import EventLoop
import HTTPClient
import JSON
import Primitives

/// A program that goes through a cache of one node, and what that holds for it.
@MainLoop final class CacheCustomer {
    let customer: Customer
    private let port: UInt16
    private let http: HTTPClient

    init(beside other: Customer, port: UInt16, on loop: EventLoop) {
        self.customer = Customer(in: other.region, port: port, counting: other.number, on: loop)
        self.port = port
        self.http = HTTPClient(loop)
    }

    /// Of the item that was used last; nil when there is none, or no answer.
    func entry() async -> (age: Nanoseconds, left: Nanoseconds)? {
        let page = HTTPClient.Request(
            "GET",
            "/_atoll/entries?limit=1",
            port: self.port,
            timeoutMilliseconds: 2_000
        )
        let entry = try? await self.http.send(page).get().json?.list("entries").first
        guard let age = entry?["ageNs"]?.uint64, let left = entry?["leftNs"]?.uint64 else {
            return nil
        }
        return (age, left)
    }
}
