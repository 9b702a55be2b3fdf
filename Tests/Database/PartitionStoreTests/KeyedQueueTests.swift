import PartitionStore
import Primitives
import Testing

@Suite("A queue with lookup by key")
struct KeyedQueueTests {
    @Test("lookups agree with a plain list while the queue grows and drains", arguments: 1...6)
    func agreesWithList(seed: Int) {
        var random = SplitMix64(seed: UInt64(seed))
        let (keyCount, stepsPerRemoval) = (UInt64(3 << seed), UInt64(1 << (2 * seed)))
        var queue = KeyedQueue<Int>()
        var list: [(key: UInt8, value: Int)] = []
        for step in 0..<3_000 {
            let key = UInt8(random.next(below: keyCount))
            let found = queue.lastPosition(of: [key]).map { queue.value(at: $0) }
            #expect(found == list.last { $0.key == key }?.value, "seed \(seed), step \(step)")
            queue.append([key], step)
            list.append((key, step))
            guard step == 2_000 || random.next(below: stepsPerRemoval) == 0 else { continue }
            let count = step % 2 == 0 ? list.count : Int(random.next(below: UInt64(list.count)))
            queue.removeFirst(count)
            list.removeFirst(count)
        }
    }
}
