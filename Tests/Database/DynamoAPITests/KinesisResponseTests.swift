import DynamoAPI
import Testing

@Suite("Responses of Kinesis") struct KinesisResponseTests {
    @Test(
        "only an error about the records is permanent",
        arguments: [
            (413, "", "", true),
            (400, "ValidationException", "Value at 'records.1.member.data' failed", true),
            (400, "InvalidArgumentException", "Records size exceeds 5 MB limit", true),
            (400, "ValidationException", "Value 'records!' at 'streamName' failed", false),
            (400, "ResourceNotFoundException", "Stream records not found", false),
            (400, "ProvisionedThroughputExceededException", "Rate exceeded", false),
            (200, "", "a response without Records", false),
        ]
    )
    func errors(status: Int, type: String, message: String, isPermanent: Bool) {
        let body = #"{"__type":"\#(type)","message":"\#(message)"}"#
        let text = "Kinesis returned HTTP \(status): \(body)"
        let response = KinesisPutRecordsCodec.parseResponse(
            status: status,
            body: Array(body.utf8),
            for: []
        )
        #expect(response == (isPermanent ? .rejected(text) : .failed(text)))
    }
}
