public import JSON

/// A parsed line of the audit trail.
public struct AuditTrailRecord: Sendable {
    public let json: JSONValue

    /// Parses a line, or fails if it is not a record.
    public init?(_ line: ArraySlice<UInt8>) {
        guard let json = try? JSONValue(parsing: Array(line)), json["eventName"]?.string != nil
        else {
            return nil
        }
        self.json = json
    }

    public var operation: String { self.json["eventName"]?.string ?? "" }
    public var error: String? { self.json["errorCode"]?.string }
    public var isInternal: Bool { self.json["userIdentity"]?["type"]?.string == "AWSService" }

    /// A user's or a role's name, `root`, `atoll`, or else the key that was named.
    public var caller: String {
        let identity = self.json["userIdentity"]
        let issuer = identity?["sessionContext"]?["sessionIssuer"]
        if identity?["type"]?.string == "Root" { return "root" }
        let name = identity?["userName"] ?? issuer?["userName"] ?? identity?["invokedBy"]
        return name?.string ?? identity?["accessKeyId"]?.string ?? ""
    }

    /// Returns whether `name` equals ``caller`` or the access key ID.
    public func matchesCaller(_ name: String) -> Bool {
        self.caller == name || self.json["userIdentity"]?["accessKeyId"]?.string == name
    }

    public var tables: [String] {
        (self.json["resources"]?.array ?? []).compactMap {
            $0["ARN"]?.string?.split(separator: "/").dropFirst().first.map(String.init)
        }
    }

    var requiredPermissions: [(action: String, resource: String)] {
        (self.json["additionalEventData"]?["needs"]?.array ?? []).compactMap { need in
            need["action"]?.string.flatMap { action in need["resource"]?.string.map { (action, $0) }
            }
        }
    }
}
