import Authorization
import IAMPolicy
import Primitives
import Testing

@Suite("The file of keys") struct KeyringTests {
    static let faults = Row.all(
        """
        [] => the file: it must be a JSON object
        {"user":{}} => the file: unknown 'user'; expected one of root, users, roles, sessions
        {"users":[]} => the file: 'users' must be a JSON object
        {"sessions":{}} => the file: 'sessions' must be a list
        {"root":{"key":"K"}} => root: 'secret' must be a string
        {"root":{"key":"K","secret":"a b"}} => root: 'secret' must be 1 to 2048 printable
        {"root":{"key":"","secret":"S"}} => root: 'key' must be 1 to 2048 printable
        {"root":{"key":"a/b","secret":"S"}} => root: an access key cannot contain / or ,
        {"root":{"key":"K","secret":"S"},"users":{"ann":{"key":"K","secret":"T"}}}
          => user ann: the key K already belongs to another principal
        {"users":{"root":{}}} => user root: the name is taken
        {"users":{"ann":{"key":"K","secret":"S"}},"roles":{"ann":{}}} => role ann: the name is taken
        {"users":{"a*":{}}} => user a*: a name has 1 to 64 letters
        {"roles":{"r":{"boundry":{}}}} => role r: unknown 'boundry'
        {"roles":{"r":{"account":"1"}}} => role r: 'account' must be twelve digits
        {"roles":{"r":{"tags":{"t":1}}}} => role r: 't' of 'tags' must be a string
        {"roles":{"r":{"policies":{"p":{}}}}} => role r: policy p:
        {"roles":{"r":{"boundary":{}}}} => role r: policy boundary:
        {"sessions":[{"role":"r"}]} => session 1: there is no role r
        {"roles":{"r":{}},"sessions":[{"role":"r","name":"s","key":"K","secret":"S"}]}
          => session 1: 'token' must be a string
        {"roles":{"r":{}},"sessions":[{"role":"r","name":"s","key":"K","secret":"S","token":"T",
          "expires":1700000000000}]} => session 1: 'expires' must be seconds since 1970
        """
    )

    @Test("a keyring error names the invalid entry", arguments: Self.faults) func fault(_ row: Row)
        throws
    {
        let json = try Scene.json(row.testDescription)
        let fault = #expect(throws: KeyringError.self) { try Keyring(json) }
        #expect(fault?.message.hasPrefix(row.expected) == true)
    }

    @Test("a role's temporary key may do what both its policies and the role's allow")
    func narrowing() throws {
        let file = """
            {"roles":{"r":{"policies":{"p":{"Statement":{"Effect":"Allow","Resource":"*",
              "Action":["dynamodb:Scan","dynamodb:ListTables"]}}}}},
             "sessions":[{"role":"r","name":"s","key":"K","secret":"S","token":"T","expires":9,
              "policies":{"p":{"Statement":{"Effect":"Allow","Resource":"*",
               "Action":["dynamodb:Scan","dynamodb:DeleteTable"]}}}}]}
            """
        let keyring = try Keyring(try Scene.json(file))
        let key = try #require(keyring.keys.first)
        #expect(key.token == "T" && key.expiresAt == WallTime(seconds: 9))
        #expect(key.identity.principal.arn == "arn:aws:sts::000000000000:assumed-role/r/s")
        for (name, expected) in [("K", [true, false, false]), ("r", [true, true, false])] {
            let identity = try #require(keyring.identity(named: name))
            let allowed = try ["Scan {$TABLE}", "ListTables {}", "DeleteTable {$TABLE}"].map {
                try Scene.hearing($0).denialError(for: identity) == nil
            }
            #expect(allowed == expected)
        }
        #expect(keyring.identity(named: "s") == nil)
    }
}
