import CommandKit
import ControlAPI
import EventLoop
import HTTPClient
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
        let page = await self.http.call(DaxNodeAPI.entries, .init { $0.limit = 1 }, port: self.port)
        guard let entry = page?.entries.first, let left = entry.leftNs else { return nil }
        return (entry.ageNs, left)
    }
}
