import CommandKit
import ExperimentMetrics
import JSON
import Primitives
import Topology

/// Sends dead letters and the records of invocations, and takes the events of other functions.
extension MessageConnector {
    /// Queues an asynchronous invocation; returns false if the copy has no such function.
    func invokeLater(_ function: String, with event: JSONValue) -> Bool {
        guard self.stack.functions.contains(where: { $0.id == function }) else { return false }
        let key = [self.service.name, self.creator.region, function]
        if self.delivery.directInvokers[key] == nil {
            let source = MessageSource(function: function, origin: .invocations)
            self.delivery.directInvokers[key] = self.startAsynchronousInvoker(
                for: source,
                queue: nil
            )
        }
        self.delivery.directInvokers[key]?.enqueue(event, message: nil)
        return true
    }

    /// Returns whether the destination accepted the record; `result` is `Success` or `Failure`.
    func send(_ record: JSONValue, to destination: MessageDestination, result: String = "Failure")
        async -> Bool
    {
        do throws(Failure) {
            switch destination {
            case .function(let id): return self.invokeLater(id, with: record)
            case .queue(let name):
                return try await EmulatedQueue(name, in: self.client(of: .sqs)).send(record)
            case .topic(let name):
                let arn =
                    self.addresses[ProvidedResource(service: .sns, name: name).key]
                    ?? "arn:aws:sns:\(self.creator.region):\(EmulatedAccount.id):\(name)"
                try await self.client(of: .sns).publish(record, toTopic: arn)
            case .bus(let name):
                let type = "Lambda Function Invocation Result - " + result
                try await self.client(of: .eventbridge).putEvent(record, ofType: type, onBus: name)
            }
            return true
        } catch {
            return false
        }
    }

    /// Counts a failed event as a dead letter, unless a function takes it from its destination.
    func countDeadLetter(at destination: MessageDestination, of consumer: any MessageConsumer) async
    {
        let route: String
        switch destination {
        case .function: return
        case .queue(let name):
            guard let queue = await self.openQueue(name) else {
                return consumer.invoker.outcome.deadLetters = nil
            }
            return self.delivery.countDeadLetters(in: queue, of: consumer)
        case .topic(let name): route = MessageRoute.topic(name, attributes: [:]).name
        case .bus(let name): route = MessageRoute.bus(name, pattern: [:], target: [:]).name
        }
        let sources = Set(self.stack.messageSources.map(\.name))
        let fedQueues = self.stack.feeds.filter { $0.route.name == route }.map {
            MessageSource(function: "", origin: .queue($0.queue, QueueMapping())).name
        }
        guard sources.isDisjoint(with: [route] + fedQueues) else { return }
        consumer.invoker.outcome.deadLetters? += 1
    }
}
