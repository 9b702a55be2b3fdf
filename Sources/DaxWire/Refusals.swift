import DataModel
public import Service

/// What the protocol itself refuses; all else is left to the database and its words.
extension ServiceError {
    /// The host looks for what other nodes have saved, and tries again.
    public static let unknownList = validation(
        "The request names a list of attributes that this DAX cluster has not given out. "
            + "If the cluster was made anew, make a new client too."
    )

    static let malformed = ServiceError(.serialization, "The request is not of the DAX protocol")
    static let messageTooLarge = validation("A request to DAX may have 16 MB at most")

    static let tooManyLists = validation(
        "This DAX cluster knows too many different sets of top-level attribute names, and forgets "
            + "none. Put names that vary into a map, and make the cluster anew."
    )

    static let otherKey = validation(
        "The table has another key than this DAX node knew: it was made anew. Make a new client."
    )

    static func unsupported(_ what: String) -> ServiceError {
        ServiceError(.unknownOperation, "This DAX node does not know \(what)")
    }

    init(_ error: ValueError) {
        let invalid = "One or more parameter values were invalid: "
        switch error {
        case .duplicateName: self = .malformed
        case .duplicateMember: self = .validation(invalid + "Input collection contains duplicates.")
        case .emptySet: self = .validation(invalid + "A set may not be empty")
        case .nestedTooDeep:
            self = .validation(
                "Nesting Levels have exceeded supported limits: Attributes in the item have nested "
                    + "levels beyond supported limit"
            )
        }
    }
}
