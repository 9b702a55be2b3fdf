/// The part of a list that fits, with what is selected in it.
struct Window: Equatable, Sendable {
    let range: Range<Int>

    init(count: Int, height: Int, keeping selected: Int) {
        let height = max(0, min(height, count))
        // What is selected stands in the middle once the list is longer than the room.
        let start = max(0, min(selected - height / 2, count - height))
        self.range = start..<start + height
    }
}
