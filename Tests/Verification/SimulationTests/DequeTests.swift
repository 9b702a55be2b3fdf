import Primitives
import Simulation
import Testing

@Suite("Deque") struct DequeTests {
    private final class Token {}

    @Test("a deque agrees with an array while it wraps around and grows") func agreesWithArray() {
        var random = SplitMix64(seed: 1)
        var deque = Deque<Int>()
        var model: [Int] = []
        for number in 0..<500 {
            switch random.next(below: 6) {
            case 0:
                deque.prepend(number)
                model.insert(number, at: 0)
            case 1 where !model.isEmpty:
                let first = deque.removeFirst()
                #expect(first == model.removeFirst())
            case 2 where model.count >= 2:
                deque.removeLast(2)
                model.removeLast(2)
            default:
                deque.append(number)
                model.append(number)
            }
            var elements: [Int] = []
            for index in 0..<deque.count { elements.append(deque[index]) }
            #expect(elements == model)
        }
    }

    @Test("a deque releases every element") func releasesElements() {
        var token = Token()
        var deque = Deque<Token>()
        for _ in 0..<5 { deque.append(token) }
        _ = deque.removeFirst()
        deque.removeLast(1)
        let isUniqueBefore = isKnownUniquelyReferenced(&token)
        deque = Deque()
        let isUniqueAfter = isKnownUniquelyReferenced(&token)
        #expect(!isUniqueBefore && isUniqueAfter)
    }
}
