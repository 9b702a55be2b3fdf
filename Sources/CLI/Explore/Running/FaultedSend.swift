import CommandKit
import DynamoAPI
import EventLoop
import HTTP
import JSON
import RequestFaults

/// Sends one request with an effect, through the gateway or by editing its response.
@MainLoop struct FaultedSend {
    let body: JSONValue
    let exchange: Exchange
    /// The description of the request's first table.
    let table: JSONValue?
    /// The program's writes that the request could fail to see.
    let recentWrites: [Exchange.Change]
    /// Forwards the request, with a query string or another body.
    let forward: @MainLoop (_ query: String?, _ body: JSONValue?) async -> ProxyResponse?

    /// The response has ``ProxyResponse/isFaulted`` set if the effect took place.
    func response(with injection: Injection) async -> ProxyResponse? {
        switch injection.effect {
        case .lostResponse: return await self.throughGateway(.lostResponse)
        case .unprocessed: return await self.throughGateway(.unprocessed)
        case .shortPage: return await self.throughGateway(.shortPage)
        case .expiredIterator: return await self.throughGateway(.expiredIterator)
        case .transactionConflict: return await self.throughGateway(.transactionConflict)
        case .staleIndex: return await self.stale(.staleIndex)
        case .staleRead:
            guard let attribute = injection.probedAttribute else {
                return await self.stale(.staleRead)
            }
            return await self.edited {
                $0.editItems { items in
                    for index in items.indices {
                        items[index][attribute] =
                            items[index][attribute]?.altered ?? items[index][attribute]
                    }
                }
            }
        case .error:
            return ProxyResponse(InjectedErrorResponse.known[injection.variant == .unavailable ? 1 : 0])
        case .throttle:
            guard injection.variant == .cancellation else {
                return await self.throughGateway(.throttle)
            }
            let error = self.exchange.request.throttle(
                at: [0],
                region: self.exchange.region,
                table: self.table
            )
            return ProxyResponse(InjectedErrorResponse(error))
        case .replicatedWriteConflict: return ProxyResponse(InjectedErrorResponse(.replicatedWriteConflict))
        case .lateWrite: return .timeout
        case .transactionInProgress:
            guard self.exchange.firstAttempt == nil else {
                return ProxyResponse(InjectedErrorResponse(.transactionInProgress))
            }
            let response = await self.forward(nil, nil)
            return response?.status == 200 ? .timeout : response
        case .reorderedBatch: return await self.edited { $0.editItems { $0.reverse() } }
        case .emptyRecords:
            return await self.edited {
                $0 = ["Records": [], "NextShardIterator": self.body["ShardIterator"] ?? .null]
            }
        case .failedStatement: return await self.failLastStatement()
        // The interceptor causes these around the request.
        case .delay, .duplicateDelivery, .failover, .activeActive, .partialTransaction, .race,
            .crash, .interleaving, .crossRegionRace:
            var response = await self.forward(nil, nil)
            response?.isFaulted = true
            return response
        }
    }

    private func throughGateway(_ effect: RequestEffect, key: String? = nil) async -> ProxyResponse?
    {
        let selector = key.map { "&key=" + PercentCoding.encoded($0) } ?? ""
        return await self.forward("\(RequestEffect.parameter)=\(effect.rawValue)\(selector)", nil)
    }

    private func edited(body: JSONValue? = nil, _ edit: (inout JSONValue) -> Void) async
        -> ProxyResponse?
    {
        let response = await self.forward(nil, body)
        guard response?.status == 200, let original = response?.json else { return response }
        var json = original
        edit(&json)
        return json == original ? response : ProxyResponse(json, isFaulted: true)
    }

    /// Returns a stale response only if it lacks a write of the program, and not test data.
    private func stale(_ effect: RequestEffect) async -> ProxyResponse? {
        guard let latest = self.recentWrites.last else { return await self.forward(nil, nil) }
        guard self.exchange.items.contains(where: { $0 == nil }) else {
            func literal(_ text: String) -> String {
                text.map { "\\*,".contains($0) ? "\\\($0)" : "\($0)" }.joined()
            }
            let terms = (latest.item.key.members ?? []).map {
                "\($0.name)=\(literal($0.value.scalarText ?? ""))"
            }
            let key = self.exchange.request.isBatch ? terms.joined(separator: ",") : nil
            return await self.throughGateway(effect, key: key)
        }
        let (stale, fresh) = (await self.throughGateway(effect), await self.forward(nil, nil))
        let (old, new) = (stale?.json.list("Items") ?? [], fresh?.json.list("Items") ?? [])
        let differing = Set(old.map { $0.serialized() }).symmetricDifference(
            new.map { $0.serialized() }
        )
        let images = self.recentWrites.flatMap { [$0.before, $0.after] }
        let isOfProgram = differing.compactMap { try? JSONValue(parsing: $0).members }.contains {
            members in
            images.contains { image in members.allSatisfy { image[$0.name] == $0.value } }
        }
        return differing.isEmpty || isOfProgram ? stale : fresh
    }

    private func failLastStatement() async -> ProxyResponse? {
        let failure: JSONValue = [
            "Error": ["Code": "ThrottlingError", "Message": "Rate exceeded"],
            "TableName": .string(self.exchange.request.parts.last?.table ?? ""),
        ]
        var shorter = self.body
        shorter["Statements"] = .array(self.body.list("Statements").dropLast())
        if shorter["Statements"] == [] {
            return ProxyResponse(["Responses": [failure]], isFaulted: true)
        }
        return await self.edited(body: shorter) {
            $0["Responses"] = .array($0.list("Responses") + [failure])
        }
    }
}

extension JSONValue {
    /// Edits each list of items in the response to a read.
    mutating func editItems(_ edit: (inout [JSONValue]) -> Void) {
        func edited(_ items: [JSONValue]) -> [JSONValue] {
            var items = items
            edit(&items)
            return items
        }
        if let item = self["Item"] { self["Item"] = edited([item]).first }
        if let items = self["Items"]?.array { self["Items"] = .array(edited(items)) }
        guard let tables = self["Responses"]?.members else { return }
        self["Responses"] = .object(
            tables.map { Member($0.name, .array(edited($0.value.array ?? []))) }
        )
    }
}
