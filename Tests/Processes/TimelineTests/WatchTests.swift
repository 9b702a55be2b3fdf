import CommandKit
import ControlServer
import EventLoop
import HTTP
import JSON
import Testing
import Timeline

@Suite("Who may ask the control API") struct DoorkeeperTests {
    private func status(_ lines: String...) throws -> Int? {
        try MainLoop.run { loop -> Int? in
            let server = try? HTTPServer(loop, port: 0) { _ in .control(ControlResponse(200, [:])) }
            guard let server else { return nil }
            defer { server.close() }
            let here = "127.0.0.1:\(server.port)"
            let text = (lines + ["", ""]).joined(separator: "\r\n")
                .replacing("HERE", with: here).replacing(
                    "TOKEN",
                    with: server.crossOriginGuard.token
                )
            var parser = ResponseParser()
            var status: Int?
            await withCheckedContinuation { continuation in
                loop.sendRequest(
                    port: server.port,
                    Array(text.utf8),
                    timeout: 5_000_000_000,
                    read: { bytes in
                        parser.append(bytes)
                        status = (try? parser.next())?.status
                        return status != nil
                    },
                    done: { _ in continuation.resume() }
                )
            }
            return status
        }
    }

    @Test("reads need no control header, but changes do")
    func programs() throws {
        #expect(try self.status("GET / HTTP/1.1", "Host: HERE") == 200)
        #expect(try self.status("GET / HTTP/1.1", "Host: localhost:9000") == 200)
        #expect(try self.status("DELETE / HTTP/1.1", "Host: HERE") == 403)
        #expect(try self.status("DELETE / HTTP/1.1", "Host: HERE", "x-atoll-control: 1") == 200)
    }

    @Test("requests with a foreign Host or Origin are rejected")
    func pages() throws {
        let control = "x-atoll-control: 1"
        #expect(try self.status("GET / HTTP/1.1", "Host: evil.example") == 421)
        #expect(
            try self.status("GET / HTTP/1.1", "Host: HERE", "Origin: http://evil.example") == 403
        )
        #expect(
            try self.status(
                "DELETE / HTTP/1.1",
                "Host: HERE",
                "Origin: http://evil.example",
                control,
                "x-atoll-token: TOKEN"
            ) == 403
        )
        // Another server of this machine.
        #expect(
            try self.status(
                "DELETE / HTTP/1.1",
                "Host: HERE",
                "Origin: http://127.0.0.1:1",
                control
            )
                == 403
        )
    }

    @Test("cross-site fetches are rejected, but navigation is allowed")
    func hidden() throws {
        func respond(_ site: String, _ mode: String) throws -> Int? {
            try self.status(
                "GET / HTTP/1.1",
                "Host: HERE",
                "Sec-Fetch-Site: \(site)",
                "Sec-Fetch-Mode: \(mode)"
            )
        }
        #expect(try respond("cross-site", "no-cors") == 403)
        #expect(try respond("same-site", "no-cors") == 403)
        #expect(try respond("same-origin", "no-cors") == 200)
        #expect(try respond("cross-site", "navigate") == 200)
    }

    @Test("the page that was served here needs its token")
    func ownPage() throws {
        let head = ["DELETE / HTTP/1.1", "Host: HERE", "Origin: http://HERE", "x-atoll-control: 1"]
        #expect(try self.status(head[0], head[1], head[2], head[3]) == 403)
        #expect(
            try self.status(head[0], head[1], head[2], head[3], "x-atoll-token: TOKEN") == 200
        )
    }
}

@Suite("A film's clock") struct FilmClockTests {
    @Test("the timeline clock includes a system suspend and keeps earlier times unchanged")
    func sleep() {
        let second: UInt64 = 1_000_000_000
        var clock = TimelineClock(startedAt: 5 * second, slept: 100 * second)
        #expect(clock.timelineTime(at: 4 * second) == 0)
        #expect(clock.timelineTime(at: 7 * second) == 2_000_000)
        clock.detectSystemSuspend(now: 8 * second, slept: 100 * second + 900)
        #expect(clock.timelineTime(at: 8 * second) == 3_000_000)
        clock.detectSystemSuspend(now: 9 * second, slept: 160 * second)
        #expect(clock.timelineTime(at: 7 * second) == 2_000_000)
        #expect(clock.timelineTime(at: 9 * second) == 64_000_000)
    }
}
