import Primitives

/// Random choices that consume one draw each.
extension SplitMix64 {
    mutating func number(below bound: Int) -> Int { Int(self.below(UInt64(bound))) }

    mutating func one<Element>(of choices: [Element]) -> Element {
        choices[self.number(below: choices.count)]
    }
}
