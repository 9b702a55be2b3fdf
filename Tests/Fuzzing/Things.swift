import Authorization
import DataModel
import DynamoAPI
import Expressions
import Primitives

/// The table that inputs are about, an item of it, and a caller that requests it.
enum Things {
    static let now = WallTime(seconds: 1_440_938_160)

    static let schema = KeySchema(
        partitionKey: KeyAttribute(name: bytes("pk"), type: .string),
        sortKey: KeyAttribute(name: bytes("sk"), type: .number)
    )

    static let item =
        (try? ItemJSON.parseItem(
            bytes(
                """
                {"pk":{"S":"a"},"sk":{"N":"1"},"s":{"S":"str"},"n":{"N":"9.9e125"},"b":{"B":"AQI="},
                 "t":{"BOOL":true},"z":{"NULL":true},"ss":{"SS":["p","q"]},"ns":{"NS":["1","2"]},
                 "bs":{"BS":["AQ=="]},"l":{"L":[{"N":"1"},{"S":"x"},{"M":{"k":{"N":"2"}}}]},
                 "m":{"M":{"x":{"N":"1"},"y":{"L":[]}}}}
                """
            )
        )) ?? Item()

    /// `:s` is the value of the item's `s`, and so on; `#a` names that attribute.
    static let substitutions = try? ExpressionPlaceholders(
        names: [(bytes("#a"), bytes("s")), (bytes("#b"), bytes("x.y"))],
        values: ["sk", "s", "n", "b", "t", "z", "ss", "ns", "bs", "l", "m"].map {
            (bytes(":" + $0), Self.item.unpacked()[bytes($0)] ?? .null)
        } + [(bytes(":type"), .string(bytes("S")))]
    )

    private static let facts = TableAccessMetadata(
        json(
            """
            {"name":"Things","keys":{"partition":[["pk",0]],"sort":[["sk",1]]},"stream":"latest",
             "tags":{"team":"red"},"indexes":{"ByOwner":{"partition":[["owner",0]]},
             "ByBoth":{"partition":[["n",1],["b",2]]}}}
            """
        ),
        region: "us-east-1"
    )

    /// Her policy looks at all that can be said of a request.
    static let ann = try? Keyring(
        json(
            """
            {"users":{"ann":{"key":"K","secret":"S","policies":{"p":{"Version":"2012-10-17",
             "Statement":{"Effect":"Allow","Action":"*","Resource":"*","Condition":{
              "ForAllValues:StringLike":{"dynamodb:LeadingKeys":"*","dynamodb:Attributes":"*",
               "dynamodb:Select":"*","dynamodb:ReturnValues":"*","dynamodb:FullTableScan":"*",
               "aws:TagKeys":"k*"}}}}}}}}
            """
        )
    ).identity(named: "ann")

    static func hearing(_ name: String, _ body: [UInt8]) throws -> RequestAuthorizer {
        let operation = try need(OperationRegistry.all.first { $0.name == name })
        let call = try AuthorizationRequest(
            operation,
            body: body.indices,
            in: body,
            region: "us-east-1"
        )
        return RequestAuthorizer(
            call,
            tables: call.tableLocators.map { $0?.identifier == .name("Others") ? nil : self.facts },
            RequestOrigin(now: self.now, address: "127.0.0.1", userAgent: "test")
        )
    }
}
