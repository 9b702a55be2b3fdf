import DataModel
import DaxCore
import DynamoAPI
import EventLoop
import HTTP
import HTTPClient
import JSON
import Primitives

/// The keys of tables, as DescribeTable has told them.
///
/// One that is known is used while it is asked for again, so hits go on when the region is down.
final class SchemaShelf {
    private unowned let server: CacheServer
    private var schemas: [String: (schema: KeySchema, askedAt: Instant)] = [:]
    private var waiting: [String: [(Result<KeySchema, ServiceError>) -> Void]] = [:]

    private var preparedAt = Instant.zero

    init(_ server: CacheServer) { self.server = server }

    func known(_ table: String) -> KeySchema? {
        guard let (schema, askedAt) = self.schemas[table] else { return nil }
        let now = self.server.now
        if now.since(askedAt) > HostLimits.schemaLifetime {
            self.schemas[table]?.askedAt = now
            self.describe(table) { _ in }
        }
        return schema
    }

    /// Asks for the keys of tables of which the node has entries and no key, five times a second.
    ///
    /// A DAX client needs the key for every hit, and later the database may be down.
    func prepare(_ tables: some Sequence<String>) {
        let now = self.server.now
        guard now.since(self.preparedAt) >= HostLimits.schemaPatience else { return }
        self.preparedAt = now
        for table in tables where self.lacks(table) && self.waiting[table] == nil {
            self.describe(table) { _ in }
        }
    }

    func lacks(_ table: String) -> Bool { self.schemas[table] == nil }

    func forget(_ table: String) { self.schemas[table] = nil }

    /// With `isFresh`, what is known counts only if the database does not answer soon.
    func find(
        _ tables: [String],
        isFresh: Bool = false,
        found: [String: KeySchema] = [:],
        done: @escaping (Result<[String: KeySchema], ServiceError>) -> Void
    ) {
        var found = found
        for table in tables where found[table] == nil {
            if !isFresh, let schema = self.known(table) {
                found[table] = schema
                continue
            }
            var isOver = false
            let goOn = { (result: Result<KeySchema, ServiceError>) in
                guard !isOver else { return }
                isOver = true
                switch self.schemas[table].map({ .success($0.schema) }) ?? result {
                case .failure(let error): done(.failure(error))
                case .success(let schema):
                    found[table] = schema
                    self.find(tables, isFresh: isFresh, found: found, done: done)
                }
            }
            if let known = self.schemas[table]?.schema {
                self.server.loop.timer(afterNanoseconds: HostLimits.schemaPatience) {
                    goOn(.success(known))
                }
            }
            return self.describe(table, done: goOn)
        }
        done(.success(found))
    }

    private func describe(
        _ table: String,
        done: @escaping (Result<KeySchema, ServiceError>) -> Void
    ) {
        self.waiting[table, default: []].append(done)
        guard self.waiting[table]?.count == 1 else { return }
        let body: JSONValue = ["TableName": .string(table)]
        let request = CacheHeaders.request(named: "DescribeTable").bytes(body: body.serialized())
        self.server.database.ask(request) { outcome in
            var result = Result<KeySchema, ServiceError>.failure(.cacheUnreachable)
            if case .answered(let response) = outcome {
                result = Self.read(Array(response.body), status: response.status)
            }
            self.learn(result, of: table)
            for done in self.waiting.removeValue(forKey: table) ?? [] { done(result) }
        }
    }

    private func learn(_ result: Result<KeySchema, ServiceError>, of table: String) {
        if case .failure(let error) = result, error.kind != .resourceNotFound { return }
        let (former, schema) = (self.schemas[table]?.schema, try? result.get())
        if former == nil, self.schemas.count >= HostLimits.schemasMax { self.schemas = [:] }
        self.schemas[table] = schema.map { ($0, self.server.now) }
        let isGone = schema == nil && self.server.node.store.tables[table] != nil
        if isGone || former != nil && former != schema { self.server.step(.flush(table)) }
    }

    private static func read(_ body: [UInt8], status: Int) -> Result<KeySchema, ServiceError> {
        guard status == 200 else {
            let error = AnswerReader.error(status: status, body: body)
            return .failure(error.kind == .resourceNotFound ? .requestedResourceNotFound : error)
        }
        let keys = TableKeys((try? JSONValue(parsing: body))?["Table"])
        return keys.map { .success($0.schema) } ?? .failure(.requestedResourceNotFound)
    }
}
