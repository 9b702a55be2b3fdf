import CommandKit

/// Orders of one ring each, which both regions take in turns.
@MainLoop final class Orders {
    /// Those that were acknowledged.
    private(set) var count = 0

    static func id(_ number: Int) -> String { "order-\(number)" }

    /// Writes each to all the tables, and returns when both regions have them.
    func take(_ more: Int, in tables: [String], _ stage: Stage) async throws(ClusterError) {
        let regions = [stage.virginia, stage.ireland]
        let numbers = self.count..<self.count + more
        for number in numbers {
            for table in tables {
                try await regions[number % 2].using(table).set(Self.id(number), to: 1)
            }
            self.count += 1
            await stage.pause(milliseconds: 200)
        }
        for number in numbers {
            for table in tables {
                let other = regions[1 - number % 2].using(table)
                try await stage.wait(until: "both regions have every order") {
                    await other.read(Self.id(number)) != nil
                }
            }
        }
    }
}
