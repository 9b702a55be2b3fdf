public import JSON
public import Primitives

/// One call, as CloudTrail would have recorded it.
public struct AuditEvent: Sendable {
    /// Who has called.
    public enum Caller: Sendable {
        /// Nobody has proved anything; the key is the one that was named.
        case unknown(key: String)
        /// One of Atoll's own commands or processes.
        case atoll
        case root(Known)
        case user(Known, name: String)
        case session(Known, role: String)

        public struct Known: Sendable {
            let id: String
            let arn: String
            let account: String
            let key: String

            public init(id: String, arn: String, account: String, key: String) {
                self.id = id
                self.arn = arn
                self.account = account
                self.key = key
            }
        }
    }

    public var caller = Caller.unknown(key: "")
    /// The signing name of the service.
    public var service: String
    public var name: String
    public var region: String
    public var time: WallTime
    public var isOnData = false
    public var onlyReads = false
    public var address = ""
    public var userAgent = ""
    /// As ``Parameters`` gives them.
    public var parameters = JSONValue.null
    /// What policies must allow for it.
    public var needs: [(action: String, resource: String)] = []

    /// Longer parameters and answers are left out of a record, as CloudTrail leaves them out.
    private static let partBytesMax = 100 << 10
    /// Of a call that has failed: anybody with a key can make those, to fill the trail.
    private static let failedBytesMax = 4 << 10

    public init(service: String, name: String, region: String, time: WallTime) {
        self.service = service
        self.name = name
        self.region = region
        self.time = time
    }

    /// The record of the call with its answer; without a status nobody was asked.
    public func record(id: String, status: Int?, body: ArraySlice<UInt8>, requestID: String)
        -> JSONValue
    {
        let isFailure = status.map { $0 >= 400 } ?? true
        let tellsAnswer =
            !isFailure && !self.isOnData && !self.onlyReads && self.service == "dynamodb"
        // That of a failed condition may have an item, and still has to tell its error.
        let isRead = isFailure || tellsAnswer && body.count <= Self.partBytesMax
        let answer = isRead ? try? JSONValue(parsing: Array(body)) : nil
        var record: JSONValue = [
            "eventVersion": "1.09", "userIdentity": self.caller.json,
            "eventTime": .string(Timestamp.label(self.time).dropLast(4) + "Z"),
            "eventSource": .string(self.service + ".amazonaws.com"),
            "eventName": .string(self.name),
            "awsRegion": .string(self.region), "sourceIPAddress": .string(self.address),
            "userAgent": .string(self.userAgent),
        ]
        if isFailure { record = record.adding(self.failure(status, answer)) }
        let bytes = self.parameters.serialized().count
        let fits =
            bytes <= (isFailure ? Self.failedBytesMax : Self.partBytesMax)
            && Self.depth(of: self.parameters) < JSONReader.depthMax
        return record.adding([
            "requestParameters": fits ? self.parameters : Parameters.omitted(bytes: bytes),
            "responseElements": tellsAnswer ? answer.map(Parameters.ofControl) ?? .null : .null,
            "additionalEventData": [
                "needs": .array(
                    self.needs.map {
                        ["action": .string($0.action), "resource": .string($0.resource)]
                    }
                )
            ],
            "requestID": .string(requestID), "eventID": .string(id),
            "readOnly": .bool(self.onlyReads),
            "resources": .array(self.resources), "eventType": "AwsApiCall",
        ]).adding(self.service == "dynamodb" ? ["apiVersion": "2012-08-10"] : [:]).adding([
            "managementEvent": .bool(!self.isOnData), "recipientAccountId": .string(OwnAccount.id),
            "eventCategory": self.isOnData ? "Data" : "Management",
        ])
    }

    /// A record is one deeper than its parameters, and one that is too deep could not be read.
    private static func depth(of json: JSONValue) -> Int {
        guard let inner = json.array ?? json.members?.map(\.value) else { return 0 }
        return 1 + inner.reduce(0) { max($0, self.depth(of: $1)) }
    }

    private func failure(_ status: Int?, _ answer: JSONValue?) -> JSONValue {
        guard let status else {
            return [
                "errorCode": "ClientGone",
                "errorMessage": "The client disconnected before the request was forwarded",
            ]
        }
        let type = answer?.errorName
        var message = answer?.errorMessage ?? ""
        let hasValues = self.isOnData || self.name == "ExportTableToPointInTime"
        // Some of these quote the value that they refuse.
        if hasValues, type == "ValidationException" || type == "SerializationException" {
            message = Parameters.redacted
        }
        return [
            "errorCode": .string(
                type == "AccessDeniedException" ? "AccessDenied" : type ?? "\(status)"
            ),
            "errorMessage": .string(String(message.prefix(1_024))),
        ]
    }

    /// Tables and streams, each once.
    private var resources: [JSONValue] {
        var seen: Set<String> = []
        return self.needs.compactMap { need in
            let path = need.resource.split(separator: "/")
            guard path.first?.hasSuffix(":table") == true else { return nil }
            let isStream = path.count > 2 && path[2] == "stream"
            let arn = isStream ? need.resource : path.prefix(2).joined(separator: "/")
            guard seen.insert(arn).inserted else { return nil }
            return [
                "accountId": .string(OwnAccount.id),
                "type": isStream ? "AWS::DynamoDB::Stream" : "AWS::DynamoDB::Table",
                "ARN": .string(arn),
            ]
        }
    }
}

extension AuditEvent.Caller {
    fileprivate var json: JSONValue {
        func json(_ type: JSONValue, _ known: Known) -> JSONValue {
            [
                "type": type, "principalId": .string(known.id), "arn": .string(known.arn),
                "accountId": .string(known.account), "accessKeyId": .string(known.key),
            ]
        }
        switch self {
        case .unknown(let key): return ["type": "Unknown", "accessKeyId": .string(key)]
        case .atoll: return ["type": "AWSService", "invokedBy": "atoll"]
        case .root(let known): return json("Root", known)
        case .user(let known, let name):
            return json("IAMUser", known).adding(["userName": .string(name)])
        case .session(let known, let role):
            let issuer: JSONValue = [
                "type": "Role", "arn": .string("arn:aws:iam::\(known.account):role/\(role)"),
                "accountId": .string(known.account), "userName": .string(role),
            ]
            return json("AssumedRole", known).adding(["sessionContext": ["sessionIssuer": issuer]])
        }
    }
}
