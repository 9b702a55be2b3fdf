public import JSON

/// A line of a trail, read again.
public struct TrailRecord: Sendable {
    public let json: JSONValue

    /// Nil for a line that is no record.
    public init?(_ line: ArraySlice<UInt8>) {
        guard let json = try? JSONValue(parsing: Array(line)), json["eventName"]?.string != nil
        else {
            return nil
        }
        self.json = json
    }

    public var operation: String { self.json["eventName"]?.string ?? "" }
    public var error: String? { self.json["errorCode"]?.string }
    public var isOfAtoll: Bool { self.json["userIdentity"]?["type"]?.string == "AWSService" }

    /// A user's or a role's name, `root`, `atoll`, or else the key that was named.
    public var caller: String {
        let identity = self.json["userIdentity"]
        let issuer = identity?["sessionContext"]?["sessionIssuer"]
        if identity?["type"]?.string == "Root" { return "root" }
        let name = identity?["userName"] ?? issuer?["userName"] ?? identity?["invokedBy"]
        return name?.string ?? identity?["accessKeyId"]?.string ?? ""
    }

    /// By ``caller``, or by the id of a key.
    public func isOf(_ name: String) -> Bool {
        self.caller == name || self.json["userIdentity"]?["accessKeyId"]?.string == name
    }

    public var tables: [String] {
        (self.json["resources"]?.array ?? []).compactMap {
            $0["ARN"]?.string?.split(separator: "/").dropFirst().first.map(String.init)
        }
    }

    var needs: [(action: String, resource: String)] {
        (self.json["additionalEventData"]?["needs"]?.array ?? []).compactMap { need in
            need["action"]?.string.flatMap { action in need["resource"]?.string.map { (action, $0) }
            }
        }
    }
}
