import EventLoop
import Testing

@Suite("Timers, alarms and turns")
struct TimerTests {
    @Test("timers fire in the order of their deadlines, equal ones in the order of their making")
    func order() throws {
        let loop = try EventLoop()
        var fired: [Int] = []
        for (name, milliseconds) in [(4, 300), (1, 0), (3, 200), (2, 100), (5, 300)] {
            loop.startTimer(afterNanoseconds: UInt64(milliseconds) * 1_000_000) {
                fired.append(name)
                if fired.count == 5 { loop.stop() }
            }
        }
        run(loop)
        #expect(fired == [1, 2, 3, 4, 5])
    }

    @Test("a timer never fires early", arguments: [1, 300_000, 1_000_000, 1_500_000, 7_000_001])
    func neverEarly(delay: UInt64) throws {
        let loop = try EventLoop()
        let start = loop.now
        var elapsed: UInt64 = 0
        loop.startTimer(afterNanoseconds: delay) {
            elapsed = loop.now - start
            loop.stop()
        }
        run(loop)
        #expect(elapsed >= delay)
    }

    @Test("an aligned timer fires at most once in each period of the clock, until it is cancelled")
    func aligned() throws {
        let loop = try EventLoop()
        let period: UInt64 = 20_000_000
        var periods = [loop.now / period]
        var timer: LoopTimer?
        timer = loop.startAlignedTimer(everyNanoseconds: period) {
            // A busy machine can delay this reading, so only its lower bound is certain.
            #expect(loop.now / period >= periods[0] + UInt64(periods.count))
            periods.append(loop.now / period)
            guard periods.count == 6 else { return }
            timer?.cancel()
            loop.startTimer(afterNanoseconds: 2 * period) { loop.stop() }
        }
        run(loop)
        #expect(periods.count == 6)
    }

    @Test("a repeating timer fires until it is cancelled, even by itself")
    func repeating() throws {
        let loop = try EventLoop()
        var count = 0
        var timer: LoopTimer?
        timer = loop.startTimer(afterNanoseconds: 1_000_000, everyNanoseconds: 1_000_000) {
            count += 1
            guard count == 5 else { return }
            timer?.cancel()
            loop.startTimer(afterNanoseconds: 20_000_000) { loop.stop() }
        }
        run(loop)
        #expect(count == 5)
        #expect(timer?.isOpen == false)
    }

    @Test("a chain of zero-delay timers leaves room for I/O")
    func zeroDelayChain() throws {
        let loop = try EventLoop()
        var received = false
        func again() {
            if !received { loop.startTimer(afterNanoseconds: 0) { again() } }
        }
        again()
        try connectedPair(loop) { client, server in
            server.onRead = { _ in
                received = true
                loop.stop()
            }
            client.write([1])
        }
        run(loop)
        #expect(received)
    }

    @Test("an alarm fires once per deadline, not before it, at the last one armed")
    func alarm() throws {
        let loop = try EventLoop()
        var expected = loop.now + 500_000
        var punctual: [Bool] = []
        var alarm: PreciseTimer?
        alarm = try loop.makePreciseTimer {
            punctual.append(loop.now >= expected)
            if punctual.count == 3 { return loop.stop() }
            expected = loop.now + 300_000
            alarm?.arm(at: expected)
        }
        alarm?.arm(at: loop.now + 60_000_000_000)
        alarm?.arm(at: expected)
        run(loop)
        #expect(punctual == [true, true, true])
        #expect(alarm?.deadline == nil)
        alarm?.close()
    }

    @Test("an alarm that is not armed stays silent, and one in the past fires at once")
    func silent() throws {
        let loop = try EventLoop()
        var fired = 0
        let alarm = try loop.makePreciseTimer {
            fired += 1
            loop.startTimer(afterNanoseconds: 5_000_000) { loop.stop() }
        }
        loop.startTimer(afterNanoseconds: 5_000_000) {
            #expect(fired == 0)
            alarm.arm(at: 0)
        }
        run(loop)
        #expect(fired == 1)
        alarm.close()
    }

    @Test("a turn ends after callbacks ran, and never without")
    func turnEnds() throws {
        let loop = try EventLoop()
        var log: [String] = []
        // Each timer is made when the turn before has ended: no stall puts two in one turn.
        loop.onTurnEnd = {
            if log.isEmpty { loop.startTimer(afterNanoseconds: 1_000_000) { log.append("a") } }
            if log.last == "a" {
                loop.startTimer(afterNanoseconds: 10_000_000) {
                    log.append("b")
                    loop.stop()
                }
            }
            log.append("end")
        }
        run(loop)
        #expect(log.filter { $0 == "a" || $0 == "b" } == ["a", "b"])
        // At the start, and after the first timer; the turn that stops the loop may end it too.
        #expect(log.prefix(3) == ["end", "a", "end"])
        #expect(log.filter { $0 == "end" }.count <= 5, "\(log)")
    }
}
