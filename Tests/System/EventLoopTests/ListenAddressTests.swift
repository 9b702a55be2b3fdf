import EventLoop
import Testing

@Suite("Addresses to listen at") struct ListenAddressTests {
    @Test("four numbers are an address, and nothing else is")
    func texts() throws {
        for text in ["0.0.0.0", "127.0.0.1", "192.0.2.255"] {
            #expect(try #require(ListenAddress(text)).text == text)
        }
        for text in ["", "localhost", "::", "1.2.3", "1.2.3.256", " 1.2.3.4"] {
            #expect(ListenAddress(text) == nil, "\(text)")
        }
    }

    @Test("loopback and wildcard addresses are recognized")
    func reach() throws {
        #expect(ListenAddress.loopback.isLoopback && !ListenAddress.loopback.isWildcard)
        #expect(try #require(ListenAddress("127.9.9.9")).isLoopback)
        #expect(try #require(ListenAddress("0.0.0.0")).isWildcard)
        #expect(try !#require(ListenAddress("192.0.2.1")).isLoopback)
    }
}
