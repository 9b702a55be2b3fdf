/// What a supervisor says of an endpoint that is not well, and serves all the same.
public enum OutageWords {
    public static let failsSome = "fails some requests"
    public static let answersLate = "answers late"
}
