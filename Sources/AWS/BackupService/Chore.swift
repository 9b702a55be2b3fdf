public import JSON

/// An operation for the nodes of a region.
public struct NodeQuestion: Equatable, Sendable {
    public let region: String
    public let operation: String
    public let body: JSONValue

    init(_ operation: String, _ body: JSONValue, in region: String) {
        self.region = region
        self.operation = operation
        self.body = body
    }

    init(describing table: String, in region: String) {
        self.init("DescribeTable", ["TableName": .string(table)], in: region)
    }
}

/// For whom a chore is done; nobody has two under way.
public enum Ticket: Hashable, Sendable {
    case region(String)
    case archive(UInt64)
    case work(UInt64)
}

/// What ``Backups`` wants of its host.
public enum Chore: Equatable, Sendable {
    /// Is finished with the nodes' answer, be it a refusal, or with nothing when there is none.
    case ask(Ticket, NodeQuestion)
    /// A job with this order; is finished with its last line.
    case run(Ticket, JSONValue)
    /// The job is to end early; it is finished as any other.
    case stop(Ticket)
    /// A folder of the vault: to be deleted before the state is saved, so that none is forgotten.
    case remove(String)
    /// The record to store in a folder of the vault, if that exists, before the state is saved.
    case record(JSONValue, folder: String)
    /// One of the cluster's events.
    case note(String)
}
