import DataModel
import DynamoAPI
import Expressions

/// One step of a document path.
enum PathStep: Equatable, Sendable {
    case name([UInt8])
    case position(Int)

    /// Reads the steps of one path, of which the first is a name.
    static func read(_ count: Int, _ cursor: inout CBORCursor) throws(ServiceError) -> [PathStep] {
        guard count <= ExpressionLimits.textBytesMax / 2 else { throw .malformed }
        var steps = [PathStep.name(Array(try cursor.string(.text)))]
        while steps.count < count {
            var ahead = cursor
            if let head = try ahead.nextHead(), head.major == .tag, head.argument == Tag.position {
                steps.append(.position(try ahead.int()))
                cursor = ahead
            } else {
                steps.append(.name(Array(try cursor.string(.text))))
            }
        }
        return steps
    }
}

/// The paths that a read asks for: its answer tells values by their paths' positions.
///
/// The database closes the gaps in a list that it has projected, after which a path no longer
/// leads to its value. So it is asked for whole attributes, and the paths are followed here.
struct DaxProjection: Sendable {
    private static let pathOperator = 18

    private var paths: [[PathStep]] = []

    /// Reads `[1, paths]`, and refuses what the database would.
    init?(_ bytes: CBORCursor?) throws(ServiceError) {
        guard var cursor = bytes else { return nil }
        guard try cursor.begin(.array) == 2, try cursor.int() == 1 else { throw .malformed }
        var (count, steps) = (try cursor.begin(.array), 0)
        // With more steps than that the text is too long, and is refused below.
        while steps <= ExpressionLimits.textBytesMax, cursor.goesOn(&count) {
            let length = try cursor.begin(.array) - 1
            guard length > 0, try cursor.int() == Self.pathOperator else { throw .malformed }
            self.paths.append(try PathStep.read(length, &cursor))
            steps += length
        }
        var expressions = ExpressionText()
        let text = try expressions.projection(self.paths)
        do {
            var substitutions = try Substitutions(expressions.bindings)
            _ = try ProjectionExpression(parsing: text, &substitutions)
        } catch {
            throw .validation(error.message)
        }
    }

    /// The attributes that the paths begin with, as an expression.
    func attributes(_ expressions: inout ExpressionText) throws(ServiceError) -> [UInt8] {
        let names = self.paths.compactMap { if case .name(let name) = $0[0] { name } else { nil } }
        return try expressions.projection(AttributeValue.canonical(names).map { [.name($0)] })
    }

    /// What the paths lead to, if anywhere.
    func values(in item: Item) -> [(position: Int, value: PackedValue)] {
        self.paths.enumerated().compactMap { position, path in
            guard case .name(let attribute) = path[0] else { return nil }
            var value = item[attribute]
            for step in path.dropFirst() {
                switch step {
                case .name(let name): value = value?[name]
                case .position(let index): value = value?[index]
                }
            }
            return value.map { (position, $0) }
        }
    }
}
