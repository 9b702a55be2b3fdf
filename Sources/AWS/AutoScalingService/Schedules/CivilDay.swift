import Primitives

/// A day of the Gregorian calendar.
struct CivilDay: Equatable {
    let year: Int
    let month: Int
    let day: Int
    /// Since 1970.
    let number: Int

    /// The day that a second since 1970 is in.
    init(second: Int) {
        self.number = max(second, 0) / 86_400
        let date = Timestamp.date(day: UInt64(self.number))
        (self.year, self.month, self.day) = (Int(date.year), Int(date.month), Int(date.day))
    }

    /// From 0, which is Sunday.
    var weekday: Int { (self.number + 4) % 7 }

    /// Of its month.
    var lastDay: Int { self.length(of: self.month) }

    private func length(of month: Int) -> Int {
        Timestamp.days(self.year, month + 1, 1) - Timestamp.days(self.year, month, 1)
    }

    /// The number of a weekday in a month of this year: its first to fourth, or for 5 its last.
    func number(ofWeekday weekday: Int, _ week: Int, in month: Int) -> Int {
        let first = Timestamp.days(self.year, month, 1)
        let offset = (weekday - (first + 4) % 7 + 7) % 7 + 7 * (week - 1)
        return first + (offset < self.length(of: month) ? offset : offset - 7)
    }
}
