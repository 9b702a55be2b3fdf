public import CommandKit
import ExperimentMetrics
import Journeys
import Overload
import Primitives
import RunReports
import ServiceRouting
import Services
import Topology

/// The key `production` of an experiment.
struct ProductionSettings: Sendable {
    /// The journeys, probe calls or generated requests per second; nil without the key.
    var rate: Int?
    /// The file and the line, for errors that depend on the command's options.
    var path = ""
    var line: Int?
}

/// Scales a run's capacities, so that its own low rate stands for production's.
extension ExperimentPlan {
    /// The traffic whose rate Atoll sets.
    struct Customers {
        var rate: Int
        var highestRate: Int
        /// The plural of what they offer.
        var unit: String
        /// The setting that changes ``rate``.
        var key: String
        var shortestTimeout: Nanoseconds
    }

    /// At a higher weight, one write of 1 KB would count as more than a partition's whole second.
    private static let tableWeightMax = 1_000
    /// The items of generated load are then too rarely used to count as hot.
    private static let itemMultiplierMax = 20

    var customers: Customers? {
        if let journey = self.journey {
            return Customers(
                rate: journey.rate,
                highestRate: journey.highestRate,
                unit: "journeys",
                key: "the customers' rate",
                shortestTimeout: journey.outline.prefix(journey.stepNames.count).map(\.timeout)
                    .min()
                    ?? ClientAttempt.timeout
            )
        }
        if let probe = self.probe {
            return Customers(
                rate: probe.callsPerSecond,
                highestRate: probe.highestRate,
                unit: "calls",
                key: "the probe's rate",
                shortestTimeout: probe.timeout
            )
        }
        guard case .load(let load) = self.traffic else { return nil }
        return Customers(
            rate: load.total,
            highestRate: ExperimentLimits.rateMax * load.rates.count,
            unit: "requests",
            key: "the load's total rate",
            shortestTimeout: GeneratedCustomers.timeout
        )
    }

    public var productionRate: Int? { self.production.rate }

    /// The number of production's calls that each of the run's stands for.
    var weight: Double {
        guard let rate = self.production.rate, let own = self.customers?.rate else { return 1 }
        return Double(rate) / Double(own)
    }

    private var capacities: [(service: String?, settings: CapacitySettings)] {
        if case .load(let load) = self.traffic { return load.capacity.map { [(nil, $0)] } ?? [] }
        return self.services.compactMap { service in service.capacity.map { (service.name, $0) } }
    }

    var surgeSteps: [(step: Step, factor: Double)] {
        self.steps.compactMap {
            if case .surge(let factor) = $0.action { ($0, factor) } else { nil }
        }
    }

    var peakSurgeFactor: Double { self.surgeSteps.map(\.factor).max() ?? 1 }

    /// The most that surges and retries together can multiply the calls by.
    var peakCallFactor: Double {
        guard let retries = self.customerPolicy?.retries else { return 1 }
        return self.peakSurgeFactor * Double(retries.attemptsMax)
    }

    /// Whether the experiment is about load, so that its report shows the goodput.
    var modelsLoad: Bool {
        if case .load(let load) = self.traffic, load.retries ?? .count(0) != .count(0) {
            return true
        }
        return self.production.rate != nil || !self.capacities.isEmpty || !self.surgeSteps.isEmpty
            || self.expectationsOfAllModes.contains {
                ExperimentMetric.loadMetrics.contains($0.subject.metric)
            }
    }

    /// The queues and retries of generated load; nil if it sends each request once and at once.
    var customerPolicy: CustomerPolicy? {
        guard case .load(let load) = self.traffic, self.modelsLoad else { return nil }
        var policy = CustomerPolicy()
        (policy.retries, policy.retryBudget) = (load.retries ?? .sdk, load.retryBudget)
        (policy.limits, policy.weight) = (load.capacity?.limits ?? [:], self.weight)
        return policy
    }

    /// The time that customers need to return to a region after its heal.
    var failbackTime: Nanoseconds {
        min(
            self.router?.switchTime ?? self.routing?.switchTime ?? 0,
            RecoveryWaitPolicy.routerDelayMax
        )
    }

    /// The services that the router sends calls to.
    var routedServices: [ServiceSettings] {
        guard let router = self.router else { return [] }
        return self.services.filter { ([router.service] + router.pathServices).contains($0.name) }
    }

    // MARK: Scaling

    /// The rates of `production` that the run's own rate can stand for.
    public var productionRates: ClosedRange<Int>? {
        guard let customers = self.customers else { return nil }
        let highest = self.weightLimits(for: customers).map { $0.weight * Double(customers.rate) }
            .reduce(Double(CapacitySettings.rateMax), min)
        return customers.rate...max(customers.rate, Int(highest + 1e-6))
    }

    /// Returns the highest weight that each setting allows, with its line and its name.
    private func weightLimits(for customers: Customers) -> [(
        weight: Double, line: Int?, name: String
    )] {
        var limits: [(Double, Int?, String)] = []
        if self.topology.tables.capacity != nil {
            limits.append(
                (Double(Self.tableWeightMax), self.production.line, "the tables' capacity")
            )
        }
        for (_, capacity) in self.capacities {
            for own in capacity.limits.values {
                // A longer turn would let a single call ahead make the next one fail.
                let turn = min(customers.shortestTimeout / 2, own.shedAfter ?? .max)
                let weight = max(1, Double(own.capacity) * Double(turn) / 1e9)
                let name = "the capacity of \(LoadText.rate(Double(own.capacity)))"
                limits.append((weight, capacity.line, name))
            }
        }
        return limits
    }

    /// Derives the tables' capacity and the router's queues; call it after the other options.
    public mutating func applyProduction() throws(UsageError) {
        try self.checkLoadSettings()
        if self.production.rate != nil, let own = self.topology.tables.capacity {
            guard own == .real else {
                throw self.makeError(
                    "production sets the tables' scale, but capacity is \(own.text); remove one",
                    line: self.production.line
                )
            }
            self.choose(
                .init(capacity: CapacitySetting(CapacityScaleFactor(sampling: self.weight)))
            )
        }
        if case .load(var load) = self.traffic {
            load.itemMultiplier = min(Int(self.weight), Self.itemMultiplierMax)
            // A queue belongs to a region, which the load knows only from DNS.
            if self.isRouted, load.capacity != nil { load.reconnects = 100 }
            self.traffic = .load(load)
        }
        var queues = RouterQueues()
        for service in self.services { queues.limits[service.name] = service.capacity?.limits }
        queues.weight = self.weight
        if let journey = self.journey {
            let rivals = journey.isContested ? self.router?.customers.regions.count ?? 1 : 1
            (queues.sample, queues.burst) = (.journeys, journey.stepNames.count * rivals - 1)
        } else if self.probe != nil, self.traffic != nil {
            queues.sample = .probe
        }
        self.router?.queues = queues
    }

    private func makeError(_ message: String, line: Int?) -> UsageError {
        let diagnostic = TopologyDiagnostic(
            path: self.production.path,
            line: line,
            message: message
        )
        return UsageError(experiment: TopologyError(diagnostics: [diagnostic]))
    }

    private func checkLoadSettings() throws(UsageError) {
        for (service, capacity) in self.capacities {
            if let service, !self.routedServices.contains(where: { $0.name == service }) {
                let message = "capacity is a queue in the router, which sends \(service) no calls"
                throw self.makeError(message, line: capacity.line)
            }
        }
        let peak = self.surgeSteps.max { $0.factor < $1.factor }
        guard let customers = self.customers else {
            guard self.production.rate != nil || peak != nil else { return }
            throw self.makeError(
                "\(peak?.step.text ?? "production") needs a journey, a probe or a load, because "
                    + "Atoll does not set a program's rate",
                line: peak == nil ? self.production.line : nil
            )
        }
        if let peak, Double(customers.rate) * peak.factor > Double(customers.highestRate) {
            throw self.makeError(
                "\(peak.step.text) needs over \(customers.highestRate) \(customers.unit) a second; "
                    + "lower the factor or \(customers.key)",
                line: nil
            )
        }
        try self.checkScale(for: customers)
    }

    private func checkScale(for customers: Customers) throws(UsageError) {
        guard let production = self.production.rate else { return }
        guard production >= customers.rate else {
            throw self.makeError(
                "production is below the run's own \(customers.rate)/s; lower \(customers.key)",
                line: self.production.line
            )
        }
        guard let tightest = self.weightLimits(for: customers).min(by: { $0.weight < $1.weight }),
            self.weight > tightest.weight + 1e-6
        else { return }
        let needed = Int((Double(production) / tightest.weight - 1e-6).rounded(.up))
        throw self.makeError(
            "each call would stand for \(LoadText.number(self.weight)), which is too coarse for "
                + "\(tightest.name); raise \(customers.key) to \(needed)/s"
                + (needed > customers.highestRate ? ", or test a share of production" : ""),
            line: tightest.line
        )
    }
}
