import CommandKit
import ControlAPI

/// One order, a function in each of two regions, and the customer gets two e-mails.
@MainLoop final class DoubleEmail: Demonstration {
    nonisolated static let playbill = Playbill(
        name: "double-email",
        title: "Two e-mails for one order",
        summary: "one order triggers a function in both regions: two e-mails",
        opening: "A function mails the customer of each new order. Both regions call it.",
        scenery: Scenery(number: "price"),
        next: [
            ("up --detach", "three regions"),
            ("trigger add orders --exec ./mail.sh", "your table, your function"),
            ("triggers", "trigger progress"),
        ]
    )

    private static let function = "mail.sh"

    /// Each with the region that took it.
    private var orders: [(thing: String, region: String)] = []

    func play(on stage: Stage) async throws(ClusterError) {
        try stage.write("cat >> $AWS_REGION.mails  # here a mail is text in a file", Self.function)
        for region in [stage.virginia, stage.ireland] {
            let add = "trigger add shop --exec ./\(Self.function) --region \(region.region)"
            try await stage.run(add)
        }

        self.orders = [("ring", stage.virginia.region)]
        await stage.scene("A customer in Virginia orders a ring.")
        try await stage.virginia.set("ring", to: 10)
        try await self.waitForCalls(stage)
        await stage.say(
            "One order, two e-mails: a region's stream has every change, including replicated "
                + "ones."
        )

        self.orders.append(("watch", stage.ireland.region))
        await stage.scene("Each order now records its origin region. Ireland sells a watch.")
        try stage.write(
            #"grep '"from":{"S":"'$AWS_REGION'"}' >> $AWS_REGION.mails || true"#,
            Self.function
        )
        try await stage.ireland.set("watch", to: 20, isSigned: true)
        try await self.waitForCalls(stage)
        await stage.say(
            "One order, one e-mail: each region mails only for its own orders. If a region fails "
                + "before sending, the e-mail waits until it recovers."
        )
    }

    /// Returns when both regions have called the function for all orders.
    private func waitForCalls(_ stage: Stage) async throws(ClusterError) {
        try await stage.wait(until: "both regions have called the function") {
            let triggers = (try? await stage.call(SupervisorAPI.triggers))?.triggers ?? []
            return triggers.count == 2
                && triggers.allSatisfy { $0.taken == UInt64(self.orders.count) }
        }
    }

    func picture(_ stage: Stage) async -> Picture {
        await stage.picture(self.mails(stage.virginia, stage), self.mails(stage.ireland, stage))
    }

    private func mails(_ customer: Customer, _ stage: Stage) -> [Picture.Row] {
        let sent = stage.text(of: "\(customer.region).mails")
        return self.orders.map { thing, region in
            let count = sent.ranges(of: #""Keys":{"id":{"S":"\#(thing)"}}"#).count
            let isSecond = region != customer.region && count > 0
            return Picture.Row("mails for \(thing)", count, isSecond ? .bad("again") : nil)
        }
    }
}
