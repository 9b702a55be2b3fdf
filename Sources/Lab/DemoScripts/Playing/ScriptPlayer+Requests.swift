import CommandKit
import ControlAPI
import JSON
import Primitives

extension ScriptPlayer {
    private static let tableChanges: [String] = [
        "CreateTable", "UpdateTable", "RestoreTableToPointInTime", "RestoreTableFromBackup",
    ]

    /// Sends a request until it has a result that ends the step; returns its last attempt's time.
    func runRequest(_ index: Int) async throws(ClusterError) -> Nanoseconds {
        let (request, startedAt) = (self.script.requests[index], self.elapsed)
        let encoded = request.encode(with: self.values, results: self.tracker.state.results)
        var (response, attemptedAt, isMet) = (SupervisorAPI.DynamoDBResponse(), startedAt, true)
        _ = try await self.backend.poll { () throws(ClusterError) in
            attemptedAt = self.elapsed
            response = try await self.backend.send(encoded, in: request.region, as: request.sender)
            isMet = self.meetsExpectation(self.intern(response, of: request), of: request)
            return isMet || request.expectation?.repeats == false
        }
        if response.isInvalid, !isMet || request.expectation == nil {
            throw self.script.makeError(for: response, of: request)
        }
        let duration = attemptedAt - startedAt + .microseconds(response.latencyUs)
        self.exchanges[index] = Exchange(startedAt: startedAt, duration: duration)
        self.responses.append((index, response))
        try await self.collectHeldChanges()
        guard isMet else { throw .unexpectedResult(self.exchanges[index]?.text ?? "") }
        if Self.tableChanges.contains(encoded.operation), response.error == nil,
            let table = (encoded.body["TargetTableName"] ?? encoded.body["TableName"])?.string
        {
            try await self.backend.waitUntilActive(
                table,
                in: request.region,
                among: self.script.regions
            )
        }
        return attemptedAt
    }

    /// Sends a request in a simulation, and lets its response arrive during later steps.
    func startRequest(_ index: Int) {
        let request = self.script.requests[index]
        let encoded = request.encode(with: self.values, results: self.tracker.state.results)
        self.exchanges[index] = Exchange(startedAt: self.elapsed)
        self.simulation.start(encoded, in: request.region) { [unowned self] response in
            self.exchanges[index]?.duration = .microseconds(response.latencyUs)
            self.responses.append((index, response))
        }
    }

    func waitForResponse(to index: Int) async throws(ClusterError) {
        _ = try await self.backend.poll {
            self.recordResponses()
            return self.exchanges[index]?.text != nil
        }
    }

    /// Turns the responses that have arrived into results.
    func recordResponses() {
        for (index, response) in exchange(&self.responses, with: []) {
            let request = self.script.requests[index]
            let result = self.intern(response, of: request)
            self.tracker.state.results[index] = result
            let text = self.values.describe(result: result, isRead: request.isRead)
            let explains = response.isInvalid && request.expectation == nil
            self.exchanges[index]?.text = explains ? "\(text): \(response.message)" : text
            self.undrawnRequests.append(index)
        }
    }

    /// Notes the changes that finished requests have left waiting for a delivery.
    ///
    /// This decides what a later step delivers, so only steps may call it, and no view.
    func collectHeldChanges() async throws(ClusterError) {
        self.recordResponses()
        guard self.script.hasDeliveries else { return }
        for index in exchange(&self.undrawnRequests, with: []) {
            let isUp = !self.isDown(self.script.requests[index].region)
            try await self.tracker.collectWrites(of: index, isRegionUp: isUp, drawsResult: true)
        }
    }

    private func intern(_ response: SupervisorAPI.DynamoDBResponse, of request: DemoScript.Request)
        -> Int
    {
        self.values.internResult(response, keepsBody: request.call != nil)
    }

    private func meetsExpectation(_ result: Int, of request: DemoScript.Request) -> Bool {
        let text = self.values.describe(result: result, isRead: request.isRead)
        return request.expectation?.isMet(by: self.values[result], text: text) ?? true
    }

    func checkTimedRequest(at index: Int) throws(ClusterError) {
        let step = self.script.steps[index]
        guard case .request(let number) = step.action, step.at != nil else { return }
        let (request, result) = (self.script.requests[number], self.tracker.state.results[number])
        let isMet = result.map { self.meetsExpectation($0, of: request) }
        guard !(isMet ?? (request.expectation == nil)) else { return }
        let error = ClusterError.unexpectedResult(self.exchanges[number]?.text ?? "no response")
        throw ClusterError("\(self.script.locate(step.line)): \(error.message)", hint: error.hint)
    }

    /// Returns the lines that report a step which has run.
    func log(ofStep index: Int) -> [String] {
        guard case .request(let number) = self.script.steps[index].action else {
            return self.performed[index].log
        }
        let description = self.script.describe(request: number)
        guard let exchange = self.exchanges[number], let text = exchange.text else {
            return ["\(description) → no response yet"]
        }
        let duration = DisplayFormat.duration(exchange.duration)
        let repeats = self.script.requests[number].expectation?.repeats == true
        // Only with `replication` do the links have their real latencies.
        let time =
            repeats
            ? " (after \(duration))" : self.script.cluster.hasReplication ? " (\(duration))" : ""
        return ["\(description) → \(text)\(time)"]
    }
}
