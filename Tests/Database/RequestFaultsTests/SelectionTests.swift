import JSON
import RequestFaults
import Testing

@Suite("Selecting requests") struct SelectionTests {
    @Test(arguments: [
        ("pk=stock#*", "stock#tea", true), ("pk=stock#*", "stock", false), ("pk=*", "", true),
        ("pk=a*b*c", "axbxbc", true), ("pk=ab*ba", "aba", false), ("pk=a", "ab", false),
        (#"pk=a\*"#, "ab", false), (#"pk=a\,b"#, "a,b", true), ("pk=a,sk=*", "a", false),
    ])
    func keyPatternsMatchOnlyTheExpectedValues(pattern: String, value: String, matches: Bool) throws
    {
        #expect(try KeyPattern(pattern).matches { $0 == "pk" ? value : nil } == matches)
    }

    @Test(arguments: ["", "pk", "=a", "pk=a,b"]) func malformedKeyPatternsAreRejected(text: String)
    {
        #expect(throws: KeyPattern.SyntaxError.self) { try KeyPattern(text) }
    }

    @Test("the table and the key must match within one part") func onePart() throws {
        let request = try summary("TransactWriteItems", transaction)
        func positions(_ table: String?, _ key: String) throws -> [Int]? {
            RequestFilter(table: table, key: try KeyPattern(key)).matchingItemPositions(
                in: request,
                region: "r"
            )
        }
        #expect(try positions(nil, "pk=stock#*") == [1, 2])
        #expect(try positions("shop", "pk=stock#*") == [2])
        #expect(try positions("shop", "pk=stock#1") == nil)
        #expect(try positions("arn:aws:dynamodb:r:0:table/audit", "pk=*") == [1])
    }

    @Test(arguments: [
        ("GetItem", "{'TableName': 'shop', 'Key': {'pk': {'N': '7'}}}"),
        ("BatchGetItem", "{'RequestItems': {'shop': {'Keys': [{'pk': {'S': '7'}}]}}}"),
        (
            "BatchWriteItem",
            "{'RequestItems': {'shop': [{'PutRequest': {'Item': {'pk': {'S': '7'}}}}]}}"
        ),
        ("ExecuteStatement", "{'Statement': 'INSERT INTO shop VALUE {`pk`: 7}'}"),
        (
            "BatchExecuteStatement",
            "{'Statements': [{'Statement': 'DELETE FROM shop WHERE pk = ?', "
                + "'Parameters': [{'S': '7'}]}]}"
        ),
        (
            "Query",
            """
            {'TableName': 'shop', 'KeyConditionExpression': '#k = :k AND sk >= :s',
             'ExpressionAttributeNames': {'#k': 'pk'},
             'ExpressionAttributeValues': {':k': {'S': '7'}, ':s': {'S': 'x'}}}
            """
        ),
    ])
    func aKeyFilterMatchesTheKeyInEachOperation(operation: String, body: String) throws {
        let request = try summary(operation, body)
        for (key, expected) in [("pk=7", [0]), ("pk=8", nil), ("sk=*", nil)] {
            let filter = RequestFilter(table: "shop", key: try KeyPattern(key))
            #expect(filter.matchingItemPositions(in: request, region: "r") == expected)
        }
    }

    @Test func aFilterSelectsByRegionOperationAndIndex() throws {
        let scan = try summary("Scan", "{'TableName': 'shop', 'IndexName': 'by-day'}")
        let filter = RequestFilter(region: "r", operations: ["Query", "Scan"], index: "by-day")
        #expect(filter.matchingItemPositions(in: scan, region: "r") == [0])
        #expect(filter.matchingItemPositions(in: scan, region: "other") == nil)
        #expect(
            RequestFilter(operations: ["Query"]).matchingItemPositions(in: scan, region: "r") == nil
        )
        #expect(RequestFilter(index: "other").matchingItemPositions(in: scan, region: "r") == nil)
    }

    @Test func tableOperationsMatchByTableButNeverByKey() throws {
        let request = try summary("DescribeTable", "{'TableName': 'shop'}")
        #expect(RequestFilter(table: "shop").matchingItemPositions(in: request, region: "r") == [])
        #expect(
            RequestFilter(table: "other").matchingItemPositions(in: request, region: "r") == nil
        )
        #expect(
            RequestFilter(key: try KeyPattern("pk=*")).matchingItemPositions(
                in: request,
                region: "r"
            ) == nil
        )
    }

    private func hits(_ counter: FaultInjectionCounter, of count: Int = 6) -> [UInt64] {
        var counter = counter
        return (0..<count).compactMap { _ in
            let number = counter.countAndReserveInjection()
            if number != nil { counter.endInjectionReservation(isHit: true) }
            return number
        }
    }

    @Test func nthAndTimesSelectWhichRequestsAreHit() {
        #expect(self.hits(FaultInjectionCounter()) == [1, 2, 3, 4, 5, 6])
        #expect(self.hits(FaultInjectionCounter(nth: 3)) == [3])
        #expect(self.hits(FaultInjectionCounter(times: 2)) == [1, 2])
        #expect(self.hits(FaultInjectionCounter(nth: 2, times: 3)) == [2, 3, 4])
    }

    @Test("a share depends only on the seed") func share() {
        let hits = self.hits(FaultInjectionCounter(sharePpm: 250_000, seed: 1), of: 4_000)
        #expect((900...1_100).contains(hits.count))
        #expect(hits != self.hits(FaultInjectionCounter(sharePpm: 250_000, seed: 2), of: 4_000))
        let later = self.hits(
            FaultInjectionCounter(nth: 50, times: 5, sharePpm: 250_000, seed: 1),
            of: 200
        )
        #expect(later == Array(hits.drop { $0 < 50 }.prefix(5)))
        #expect(self.hits(FaultInjectionCounter(sharePpm: 0)).isEmpty)
    }

    @Test("a reservation blocks its hit until it is returned") func reservations() {
        var counter = FaultInjectionCounter(nth: 1)
        var numbers = [
            counter.countAndReserveInjection(isAvailable: false),
            counter.countAndReserveInjection(),
            counter.countAndReserveInjection(),
        ]
        counter.endInjectionReservation(isHit: false)
        numbers.append(counter.countAndReserveInjection())
        counter.endInjectionReservation(isHit: true)
        numbers.append(counter.countAndReserveInjection())
        #expect(numbers == [nil, 2, nil, 4, nil])
        #expect((counter.matched, counter.hits) == (5, 1))
    }
}
