import Primitives
import Testing

@Suite("Heap") struct HeapTests {
    @Test("elements are removed in ascending order")
    func order() {
        var chance = SplitMix64(seed: 7)
        for count in 0..<40 {
            let numbers = (0..<count).map { _ in chance.next() % 16 }
            var heap = Heap<UInt64>()
            for number in numbers { heap.insert(number) }
            #expect(heap.count == count && heap.first == numbers.min())
            var sorted: [UInt64] = []
            while let least = heap.removeFirst() { sorted.append(least) }
            #expect(sorted == numbers.sorted())
        }
    }

    @Test("removeAll returns every element and empties the heap")
    func all() {
        var heap = Heap<String>()
        for word in ["b", "a", "c"] { heap.insert(word) }
        #expect(heap.removeAll().sorted() == ["a", "b", "c"])
        #expect(heap.first == nil && heap.removeFirst() == nil)
    }
}
