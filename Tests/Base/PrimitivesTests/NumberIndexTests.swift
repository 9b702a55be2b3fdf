import Primitives
import Testing

struct NumberIndexTests {
    @Test func agreesWithADictionary() {
        var (index, model) = (SortedIntegerMap(), [UInt64: Int]())
        var random = SplitMix64(seed: 1)
        let numbers: [UInt64] = [0, 1, 2, 3, 7, 1 << 48, .max - 1, .max]
        for step in 0..<200 {
            let number = numbers[Int(random.next() % 8)]
            let position = random.next() % 3 == 0 ? nil : step
            (index[number], model[number]) = (position, position)
            #expect(index.count == model.count)
            #expect(numbers.map { index[$0] } == numbers.map { model[$0] })
        }
    }
}
