public import Services
public import TableTemplates
import UserText

/// Finds the settings that a run of some services would not apply, before any cluster starts.
extension FunctionService {
    /// Returns the unapplied settings of all templates; `services` are all of the experiment's.
    public static func findUnappliedSettings(
        of templates: [FunctionService],
        among services: [ServiceSettings]
    ) -> [UnappliedSetting] {
        templates.flatMap { service in
            service.stacks.sorted { $0.key < $1.key }.flatMap { region, first in
                guard !first.unappliedSettings.isEmpty else { return [UnappliedSetting]() }
                // The first reading knew neither the tables' names nor other services' secrets.
                var values: [String: String] = [:]
                for stored in Self.storedValues(of: templates, in: region) {
                    values[stored.reference] = stored.value
                }
                let stack = (try? service.readStack(in: region, addresses: values)) ?? first
                return stack.unappliedSettings.filter { setting in
                    setting.emulatedService.map { Self.provide(services, $0, in: region) } ?? true
                }
            }
        }
    }

    /// Returns the values that all services' stacks put into a region, replicas first.
    static func storedValues(of services: [FunctionService], in region: String) -> [StoredValue] {
        let stacks = services.flatMap { $0.stacks.sorted { $0.key < $1.key } }
        return stacks.flatMap(\.value.storedValues).filter { $0.replicaRegions.contains(region) }
            + stacks.filter { $0.key == region }.flatMap(\.value.storedValues)
    }

    private static func provide(_ services: [ServiceSettings], _ name: String, in region: String)
        -> Bool
    {
        let variables = Set(AWSServiceNames.variables(for: name))
        return services.filter { $0.regions.contains(region) }.flatMap(\.provides).contains {
            !variables.isDisjoint(with: AWSServiceNames.variables(for: $0))
        }
    }

    /// Returns a sentence if the template has queues, topics or buses that nothing provides.
    public func describeMissingEmulator(among services: [ServiceSettings]) -> String? {
        let missing = self.stacks.flatMap { region, stack in
            stack.neededEmulators.filter { !Self.provide(services, $0, in: region) }
        }
        guard !missing.isEmpty else { return nil }
        let names = Set(missing).sorted().joined(separator: ", ")
        return "The template of \(self.name) needs an emulator. Add the service aws: "
            + "{command: \(TemplateOutline.emulatorCommand), provides: [\(names)]}"
    }
}
