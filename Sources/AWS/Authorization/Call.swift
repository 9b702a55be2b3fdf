public import DynamoAPI
import JSON

/// A request, read for what it must be allowed.
public struct Call {
    /// Nil for a call of another service.
    let operation: ServiceOperation?
    let region: String
    /// Never empty; all must be allowed.
    let needs: [Need]
    /// The parameters of a control call; work on items is not read as a tree.
    let body: JSONValue

    /// Reads a request with the decoder that nodes have, so that what is judged is what is done.
    ///
    /// - Throws: what a node would refuse it with: the service, too, validates first.
    public init(
        _ operation: ServiceOperation,
        body: Range<Int>,
        in bytes: [UInt8],
        region: String
    ) throws(ServiceError) {
        let endpoint = ServiceEndpoint(region: region)
        let decoded = try OperationDecoder.decode(operation, body: body, in: bytes, at: endpoint)
        self.operation = operation
        self.region = region
        if let needs = try ItemNeeds(operation: operation, region: region).of(decoded) {
            self.body = .null
            // A batch of statements of which none can be read is still nobody's for nothing.
            self.needs = needs.isEmpty ? [Need(operation.actions[0], .account)] : needs
            return
        }
        do throws(JSONError) {
            self.body = try JSONValue(parsing: bytes, in: body)
        } catch {
            throw ServiceError(.serialization, "The body is not JSON, or has a member twice")
        }
        self.needs = try ControlNeeds(operation: operation, body: self.body, region: region).all()
    }

    /// A call of a service beside DynamoDB; without an ARN its action is needed on `*`.
    public init(action: String, on arn: String?, region: String) {
        self.operation = nil
        self.region = region
        self.needs = [Need(action, arn.map { .named($0) } ?? .account)]
        self.body = .null
    }

    /// The operation's; of another service, the action.
    var name: String { self.operation?.name ?? self.needs[0].action }

    /// The table that each need is about, if any: a ``Hearing`` takes their facts in this order.
    public var places: [TablePlace?] { self.needs.map(\.place) }

    /// The facts for a ``Hearing``, if `known` has those of every place.
    public func tables(_ known: (TablePlace) -> TableFacts?) -> [TableFacts?]? {
        var tables: [TableFacts?] = []
        tables.reserveCapacity(self.needs.count)
        for need in self.needs {
            guard let place = need.place else {
                tables.append(nil)
                continue
            }
            guard let facts = known(place) else { return nil }
            tables.append(facts)
        }
        return tables
    }
}

extension ServiceOperation {
    /// CloudTrail has it among data events, not management events.
    public var isOnData: Bool {
        self.api == .streams ? self.name.hasPrefix("Get") : self.need != .control
    }

    /// Known by its name alone; a statement may turn out to only read as well.
    public var onlyReads: Bool {
        self.need == .read || ["Describe", "List", "Get"].contains { self.name.hasPrefix($0) }
    }
}
