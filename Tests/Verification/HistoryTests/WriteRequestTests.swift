import History
import Testing

@Suite struct WriteRequestTests {
    private func history(_ fields: String) -> [UInt8] {
        let text = """
            {"type":"history","format":1,"host":"gateway","regions":["r"]}
            {"type":"invoke","id":1,"client":1,"region":"r","operation":"update","table":"t",\
            "key":"k","write":"w"\(fields),"monotonic":5}

            """
        return Array(text.utf8)
    }

    @Test(arguments: [
        "", #","api":"PutItem","digest":9007199254740991,"attributes":7,"returnsValues":true"#,
        #","api":"UpdateItem","updateExpression":"ADD \"q\" :n","conditionExpression":"q > :m""#
            + #","effect":"increment""#,
    ])
    func aLineIsWrittenAsItWasRead(fields: String) throws {
        #expect(try History(parsing: self.history(fields)).encoded() == self.history(fields))
    }

    @Test func anUnknownEffectIsAnError() {
        #expect(throws: HistoryError(line: 2, #""effect" must be increment or append, not "x""#)) {
            try History(parsing: self.history(#","api":"UpdateItem","effect":"x""#))
        }
    }
}
