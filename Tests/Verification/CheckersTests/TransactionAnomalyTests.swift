import Checkers
import History
import Testing

/// What can go wrong with transactions, by its name, in as few events as it takes.
@Suite("Anomalies by name, transactions") struct TransactionAnomalyTests {
    private func found(_ story: Story) throws -> Counterexample {
        try #require(story.verdict(.transactions)?.counterexample)
    }

    /// Transactions that run at the same time, and end in their order.
    private func together(_ transactions: [[Part]]) -> Story {
        var story = Story()
        var ids: [UInt64] = []
        for (client, parts) in transactions.enumerated() {
            ids.append(story.begin(parts, client: UInt32(client)))
        }
        for (id, parts) in zip(ids, transactions) { story.commit(id, parts) }
        return story
    }

    @Test("fractured read: one half of a transaction, and not the other")
    func fracturedRead() throws {
        let both: [Part] = [.put("a", "x", over: nil, at: 1), .put("b", "y", over: nil, at: 1)]
        let story = self.together([both, [.get("a", "x"), .get(nil, "y")]])
        let found = try self.found(story)
        #expect(
            found.text == """
                us-east-1: fractured read: one transaction saw only part of another
                  T1 [+0.000000 s … +0.004000 s] client 0: t/x put a → ok, replaced no item, \
                timestamp 1 us-east-1; t/y put b → ok, replaced no item, timestamp 1 us-east-1
                  T2 [+0.002000 s … +0.006000 s] client 1: t/x strong get → a; t/y strong get \
                → no item
                  T1 comes before T2: T2 saw a in t/x, as written by T1
                  T2 comes before T1: T2 saw no item in t/y, before T1 changed it
                """
        )
        // A plain read of each may see what it likes.
        var plain = Story()
        let first = plain.begin(both)
        plain.get("a", key: "x", client: 2)
        plain.get(nil, key: "y", client: 2)
        plain.commit(first, both)
        #expect(plain.verdict(.transactions) == .valid)
    }

    @Test("no anomaly: a write and a delete on condition of it, neither answered nor seen")
    func unseenCondition() throws {
        var story = Story()
        let first: [Part] = [.put("a", "x", over: nil, at: 1)]
        story.commit(story.begin(first), first)
        story.lost(story.begin(.put, "b", key: "x", client: 2))
        let onB = WriteCondition.previous(try #require(story.observed("b").name))
        story.lost(story.begin(.delete, "c", key: "x", client: 3, condition: onB))
        // An absence that no answer explains: orders are tried.
        story.lost(story.begin(.delete, "d", key: "x", client: 4))
        let look: [Part] = [.get(nil, "x")]
        story.commit(story.begin(look, client: 5), look)
        #expect(story.verdict(.transactions) == .valid)
    }

    @Test("lost update: two transactions replaced the same")
    func lostUpdate() throws {
        var story = Story()
        story.put("a", key: "x", over: nil, at: HistoryTimestamp(1, 0))
        let (one, other) = (
            [Part.put("b", "x", over: "a", at: 2)], [Part.put("c", "x", over: "a", at: 3)]
        )
        let first = story.begin(one, client: 2)
        let second = story.begin(other, client: 3)
        story.commit(first, one)
        story.commit(second, other)
        let found = try self.found(story)
        #expect(
            found.text == """
                us-east-1: lost update: one transaction overwrote another without seeing it
                  T1 [+0.002000 s … +0.004000 s] client 2: t/x put b → ok, replaced a, timestamp 2 \
                us-east-1
                  T2 [+0.003000 s … +0.005000 s] client 3: t/x put c → ok, replaced a, timestamp 3 \
                us-east-1
                  T1 comes before T2: c is a newer version of t/x than b
                  T2 comes before T1: T2 saw a in t/x, before T1 changed it
                """
        )
    }

    @Test("dirty read: a cancelled transaction was seen, by whomever")
    func dirtyRead() throws {
        var story = Story()
        let parts: [Part] = [.put("a", "x"), .put("b", "y")]
        story.cancel(story.begin(parts), parts)
        var read = story
        read.get("a", key: "x", client: 2, strong: false)
        let text = try self.found(read).text
        #expect(
            text == """
                dirty read: a was seen although its transaction was cancelled
                  t/x: [+0.000000 s … +0.002000 s] us-east-1 client 1: put a → failed
                  t/x: [+0.004000 s … +0.005000 s] us-east-1 client 2: get → a
                """
        )
        story.apply("b", on: "us-east-1-a", sequence: 1, at: HistoryTimestamp(1, 0), key: "y")
        #expect(story.verdict(.transactions)?.isInvalid == true)
    }

    @Test("half a transaction: its parts ended apart")
    func half() throws {
        var story = Story()
        let first = story.begin([.put("a", "x"), .put("b", "y")])
        story.wrote(first)
        story.failed(first + 1)
        let found = try self.found(story)
        #expect(
            found.summary
                == "partial transaction: one part succeeded and another was rejected"
        )
        #expect(found.lines.count == 2)
    }

    @Test("write cycle: one is newer here, the other there")
    func writeCycle() throws {
        let story = self.together([
            [.put("a", "x", at: 1), .put("b", "y", at: 4)],
            [.put("c", "x", at: 2), .put("d", "y", at: 3)],
        ])
        let text = try self.found(story).text
        #expect(
            text == """
                us-east-1: write cycle (G0): transactions wrote different items in opposite \
                orders
                  T1 [+0.000000 s … +0.004000 s] client 0: t/x put a → ok, timestamp 1 us-east-1; \
                t/y put b → ok, timestamp 4 us-east-1
                  T2 [+0.002000 s … +0.006000 s] client 1: t/x put c → ok, timestamp 2 us-east-1; \
                t/y put d → ok, timestamp 3 us-east-1
                  T1 comes before T2: c is a newer version of t/x than a
                  T2 comes before T1: b is a newer version of t/y than d
                """
        )
    }

    @Test("circular flow: each saw what the other wrote")
    func circularFlow() throws {
        let story = self.together([
            [.put("a", "x", over: nil), .get("b", "y")],
            [.put("b", "y", over: nil), .get("a", "x")],
        ])
        let text = try self.found(story).text
        #expect(
            text == """
                us-east-1: circular information flow (G1c): transactions depend on each other's \
                writes
                  T1 [+0.000000 s … +0.004000 s] client 0: t/x put a → ok, replaced no item; \
                t/y strong get → b
                  T2 [+0.002000 s … +0.006000 s] client 1: t/x strong get → a; t/y put b → ok, \
                replaced no item
                  T1 comes before T2: T2 saw a in t/x, as written by T1
                  T2 comes before T1: T1 saw b in t/y, as written by T2
                """
        )
    }

    @Test("read skew: an effect, and not its cause")
    func readSkew() throws {
        let story = self.together([
            [.put("a", "x", over: nil)],
            [.get("a", "x"), .put("b", "y", over: nil)],
            [.get(nil, "x"), .get("b", "y")],
        ])
        let text = try self.found(story).text
        #expect(
            text == """
                us-east-1: read skew (G-single): a transaction read values that never existed \
                together
                  T1 [+0.000000 s … +0.005000 s] client 0: t/x put a → ok, replaced no item
                  T2 [+0.001000 s … +0.006000 s] client 1: t/x strong get → a; t/y put b → ok, \
                replaced no item
                  T3 [+0.003000 s … +0.008000 s] client 2: t/x strong get → no item; t/y \
                strong get → b
                  T1 comes before T2: T2 saw a in t/x, as written by T1
                  T2 comes before T3: T3 saw b in t/y, as written by T2
                  T3 comes before T1: T3 saw no item in t/x, before T1 changed it
                """
        )
    }

    @Test("write skew: each saw what the other was about to replace")
    func writeSkew() throws {
        let story = self.together([
            [.get(nil, "x"), .put("a", "y", over: nil)],
            [.get(nil, "y"), .put("b", "x", over: nil)],
        ])
        let text = try self.found(story).text
        #expect(
            text == """
                us-east-1: write skew (G2): each transaction read a value that another then \
                replaced
                  T1 [+0.000000 s … +0.004000 s] client 0: t/x strong get → no item; t/y put a \
                → ok, replaced no item
                  T2 [+0.002000 s … +0.006000 s] client 1: t/x put b → ok, replaced no item; \
                t/y strong get → no item
                  T1 comes before T2: T1 saw no item in t/x, before T2 changed it
                  T2 comes before T1: T2 saw no item in t/y, before T1 changed it
                """
        )
    }

    @Test("not strict: a later transaction is seen, and one that was over before it is not")
    func notStrict() throws {
        var story = Story()
        let parts: [Part] = [.get(nil, "x"), .get("b", "y")]
        let read = story.begin(parts, client: 3)
        story.transact([.put("a", "x", over: nil)], client: 1)
        story.transact([.put("b", "y", over: nil)], client: 2)
        story.commit(read, parts)
        let text = try self.found(story).text
        #expect(
            text == """
                us-east-1: not strictly serializable: every serial order contradicts real time
                  T1 [+0.000000 s … +0.006000 s] client 3: t/x strong get → no item; t/y \
                strong get → b
                  T2 [+0.002000 s … +0.003000 s] client 1: t/x put a → ok, replaced no item
                  T3 [+0.004000 s … +0.005000 s] client 2: t/y put b → ok, replaced no item
                  T1 comes before T2: T1 saw no item in t/x, before T2 changed it
                  T2 comes before T3: T2 finished before T3 began
                  T3 comes before T1: T1 saw b in t/y, as written by T3
                """
        )
    }

    @Test("a reported cycle stays short despite many intermediate versions")
    func shortCircle() throws {
        var story = Story()
        story.transact([.put("a", "x", over: nil), .put("b", "y", over: nil)])
        for number in 0..<20 {
            let before = number == 0 ? "a" : "w\(number - 1)"
            story.put("w\(number)", key: "x", client: 2, over: before)
        }
        story.transact([.get("w19", "x"), .get(nil, "y")], client: 3)
        let found = try self.found(story)
        #expect(found.lines.count <= 6, "\(found.text)")
    }

    @Test("a transaction of unknown outcome happened if one part of it was seen")
    func unknownOutcome() throws {
        var story = Story()
        story.put("a", key: "y", over: nil)
        let parts: [Part] = [.put("b", "x"), .put("c", "y")]
        story.lose(story.begin(parts), parts)
        var unseen = story
        unseen.transact([.get(nil, "x"), .get("a", "y")], client: 2)
        #expect(unseen.verdict(.transactions) == .valid)
        story.get("b", key: "x", client: 2)
        var later = story
        later.transact([.get("b", "x"), .get("c", "y")], client: 2)
        #expect(later.verdict(.transactions) == .valid)
        story.transact([.get("b", "x"), .get("a", "y")], client: 2)
        let text = try self.found(story).text
        #expect(
            text == """
                us-east-1: fractured read: one transaction saw only part of another
                  T1 [+0.002000 s … open] client 1: t/y put c → unknown; t/x put b → unknown
                  T2 [+0.008000 s … +0.010000 s] client 2: t/y strong get → a; t/x strong get \
                → b
                  T1 comes before T2: T2 saw b in t/x, as written by T1
                  T2 comes before T1: T2 saw a in t/y, before T1 changed it
                """
        )
    }

    @Test("a partly visible transaction is a violation only in its own region")
    func replication() throws {
        var story = Story()
        let parts: [Part] = [.put("a", "x", over: nil, at: 1), .put("b", "y", over: nil, at: 1)]
        story.transact(parts)
        story.transact([.get("a", "x", at: 1), .get(nil, "y")], client: 2, region: 1)
        story.transact([.get(nil, "x"), .get("b", "y", at: 1)], client: 3, region: 1)
        #expect(story.verdict(.transactions) == .valid)
        story.transact([.get("a", "x", at: 1), .get(nil, "y")], client: 4)
        #expect(story.verdict(.transactions)?.isInvalid == true)
    }

    @Test("a write that its client repeated leaves it unknown, never good")
    func repeatedWrite() throws {
        var story = Story()
        story.lose(story.begin([.put("a", "x")]), [.put("a", "x")])
        story.transact([.put("a", "x", over: nil)])
        story.transact([.get("a", "x")], client: 2)
        #expect(
            story.verdict(.transactions)
                == .unknown("t/x in us-east-1: two operations write a")
        )
    }

    @Test("a cancelled part says nothing of its condition, unless it was this that failed")
    func cancelledConditions() {
        var story = Story()
        let exists = WriteCondition.exists(true)
        let first = story.nextID
        for key in ["x", "y"] {
            story.begin(.get, key: key, condition: exists, transaction: first)
        }
        story.failed(first, "TransactionCanceledException")
        story.refused(first + 1, saw: nil)
        #expect(story.verdict(.linearizability) == .valid)
        // The one that failed has seen an item, or none.
        story.put("a", key: "y", over: nil)
        let second = story.begin(.get, key: "y", condition: exists, transaction: story.nextID)
        story.refused(second, saw: nil)
        #expect(story.verdict(.linearizability)?.isInvalid == true)
    }

    @Test("histories without transactions are not judged")
    func without() {
        var story = Story()
        story.put("a", over: nil)
        #expect(story.judged()[.transactions] == nil)
        #expect(story.verdict(.transactions)?.isUnknown == true)
        #expect(MemoryLayout<Checkers.HistoryOperation>.stride == 80)
    }
}
