/// The supervisor's routes, which commands, the dashboard and users' tests call.
///
/// Each route is declared in the file that holds its request and response types.
public enum SupervisorAPI {}
