/// The supervisor's descriptions of an endpoint that is degraded but still serves.
public enum DegradedEndpointMessages {
    public static let failsSome = "fails some requests"
    public static let respondsLate = "answers late"
}
