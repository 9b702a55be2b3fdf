/// Another DynamoDB emulator, on whose behavior a test suite may rely.
public enum ThirdPartyEmulator: String, CaseIterable, Sendable {
    case moto
    case dynamoDBLocal = "dynamodb-local"

    /// The path at which a POST deletes all tables and backups.
    public static let resetPath = "/moto-api/reset"

    public var title: String { self == .moto ? "moto" : "DynamoDB Local" }

    /// The port that suites for this emulator have in their code.
    public var fixedPort: UInt16? { self == .dynamoDBLocal ? 8_000 : nil }
}
