import AWSProtocols
import Testing

@Suite("Pages of lists") struct PageTests {
    @Test func changesBetweenPagesNeitherSkipNorRepeatEntries() {
        let first = PaginatedList(of: [-9, -7, 1, 5], after: nil, size: 2) { $0 }
        let second = PaginatedList(of: [-20, -9, 1, 5], after: first?.token, size: 2) { $0 }
        #expect(first?.entries == [-9, -7])
        #expect(second?.entries == [1, 5] && second?.token == nil)
    }

    @Test func aKeyMayBeginWithAnAccent() {
        let names = ["\u{301}a", "\u{301}b"]
        let first = PaginatedList(of: names, after: nil, size: 1) { $0 }
        let second = PaginatedList(of: names, after: first?.token, size: 1) { $0 }
        #expect(second?.entries == [names[1]])
    }

    @Test(arguments: ["", "7", "after-", "after-x", "after-99999999999999999999"])
    func aTokenThatNoPageGaveIsRefused(token: String) {
        let page = PaginatedList(of: [1, 2], after: token, size: 1) { $0 }
        #expect(page?.entries == nil)
    }
}
