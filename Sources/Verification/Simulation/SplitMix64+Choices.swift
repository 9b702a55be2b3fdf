import Primitives

/// Random choices that consume one draw each.
extension SplitMix64 {
    mutating func nextInt(below bound: Int) -> Int { Int(self.next(below: UInt64(bound))) }

    mutating func pick<Element>(from choices: [Element]) -> Element {
        choices[self.nextInt(below: choices.count)]
    }
}
