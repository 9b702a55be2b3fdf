import CommandKit
import ControlAPI
import EventLoop
import HTTP
import HTTPClient
import JSON
import Primitives

/// Sends one region's generated requests to its endpoint, where faults hit them like any client's.
@MainLoop final class RegionTrafficSender {
    private static let inFlightMax = 64
    private static let timeout: Nanoseconds = .seconds(2)

    private let port: UInt16
    private let loop: EventLoop
    private let pool: KeepAlivePool
    private let unsent: UnsentRequestReporter
    private(set) var inFlight = 0
    private(set) var counts = SupervisorAPI.LoadGeneratorStatus.Region()

    init(_ region: String, port: UInt16, gatewayPort: UInt16, on loop: EventLoop) {
        self.unsent = UnsentRequestReporter(gatewayPort: gatewayPort, on: loop)
        self.pool = KeepAlivePool(loop)
        (self.port, self.loop, self.counts.region) = (port, loop, region)
    }

    func send(_ request: @autoclosure () -> (isRead: Bool, body: JSONValue)) {
        guard self.inFlight < Self.inFlightMax else { return self.counts.skipped += 1 }
        let (isRead, body) = request()
        let bytes = HTTPRequestBuilder.dynamoDB(isRead ? "GetItem" : "PutItem", host: "127.0.0.1")
            .serialize(body: body.serialized())
        self.inFlight += 1
        self.pool.startRequest(bytes, port: self.port, timeout: Self.timeout) { result, _ in
            self.inFlight -= 1
            if case .failure(let failure) = result, failure.isUnreachable {
                self.unsent.countFailure(in: self.counts.region)
            }
            let response = try? result.get()
            if response?.status == 200 {
                if isRead { self.counts.reads += 1 } else { self.counts.writes += 1 }
                return
            }
            self.counts.failed += 1
            self.counts.lastError =
                response.map {
                    (try? JSONValue(parsing: Array($0.body)))?.errorName ?? "status \($0.status)"
                } ?? "no response"
        }
    }

    /// Waits for the requests in flight, so that the counts are final.
    func close() async {
        while self.inFlight > 0 || self.unsent.isReporting {
            await self.loop.sleep(milliseconds: 10)
        }
        self.pool.closeIdleConnections()
    }
}
