import DynamoAPI
import Expressions
import NodeCore
import Testing

/// Values above four words are copied through memory and run-time type metadata.
@Suite("Values that every request copies are small") struct ValueSizeTests {
    @Test("events, messages and the payloads of effects fit into four words")
    func inputsAndOutputs() {
        #expect(MemoryLayout<NodeEvent>.size <= 24)
        // An effect also has a tag byte.
        #expect(MemoryLayout<NodeSideEffect>.size <= 33)
        #expect(MemoryLayout<Message>.size <= 17)
        #expect(MemoryLayout<OperationOrigin>.size <= 9)
        #expect(MemoryLayout<OperationOutcome>.size <= 16)
        #expect(MemoryLayout<GetItemResponse>.size <= 16)
        #expect(MemoryLayout<ItemChangedResponse>.size <= 32)
    }

    @Test("errors, operations and expressions are one pointer")
    func boxes() {
        #expect(MemoryLayout<ServiceError?>.size == 8)
        #expect(MemoryLayout<DynamoAPI.Operation>.size == 8)
        #expect(MemoryLayout<OperationResponse>.size == 8)
        #expect(MemoryLayout<ConditionExpression?>.size == 8)
        // Two flags follow the pointer.
        #expect(MemoryLayout<UpdateExpression?>.size <= 10)
    }
}
