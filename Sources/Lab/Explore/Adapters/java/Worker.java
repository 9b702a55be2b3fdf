package atoll;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/** Runs the tests that the explorer names, as Sources/Lab/Explore/README.md describes. */
final class Worker<T> {
  private static final int PROTOCOL = 2;
  private static final int RESPONSE_SIZE_MAX = 1 << 20;

  private static volatile Trial current;
  private static volatile boolean hasDeclined;

  /** The runner's own references to the tests of each ID. */
  private final Map<String, List<T>> tests = new TreeMap<>();
  /** The IDs of each file's single tests, and the references to those tests. */
  private final Map<String, Set<String>> files = new TreeMap<>();
  private final Map<String, List<T>> testsOfFiles = new TreeMap<>();
  private ClassLoader loader;

  /** Keeps the processes that a test starts from acting as runners. */
  static void install(LibraryHooks hooks) {
    hooks.add("java.lang.ProcessBuilder", "start", inTrial(invocation -> {
      ProcessBuilder builder = (ProcessBuilder) invocation.receiver;
      builder.environment().replace("ATOLL_EXPLORE", Environment.ENDPOINT.toString());
      return invocation.proceed();
    }));
  }

  /** Returns null between trials. */
  static Trial trial() {
    return current;
  }

  /** Returns the running trial, but stops a thread that an earlier trial has left behind. */
  static Trial trialOf(Class<?> caller) {
    Trial trial = current;
    ClassLoader owner = caller.getClassLoader();
    if (owner instanceof TrialLoader && (trial == null || trial.loader != owner)) {
      throw new Error("Atoll stopped this thread, because its test has ended");
    }
    return trial;
  }

  static Hook inTrial(Hook hook) {
    return invocation -> current == null ? invocation.proceed() : hook.run(invocation);
  }

  static Hook outsideTrial(Hook hook) {
    return invocation ->
        current == null && !hasDeclined ? hook.run(invocation) : invocation.proceed();
  }

  /** Lets the runner run its tests by itself from now on. */
  static Object decline(Invocation invocation, String cause) throws Throwable {
    hasDeclined = true;
    Environment.notice("cannot run single JUnit tests (" + cause + ")");
    return invocation.proceed();
  }

  /** Returns the hook for the runner's method that invokes a test without its fixtures. */
  static Hook callPhase() {
    return inTrial(invocation -> {
      Trial trial = current;
      trial.begin("call");
      try {
        return invocation.proceed();
      } finally {
        trial.begin("teardown");
      }
    });
  }

  void add(Class<?> type, String name, T test) {
    loader = type.getClassLoader();
    UserClass user = UserClass.of(type);
    String file = Json.wellFormed(user == null ? type.getName() : user.source(null));
    String id = Environment.RUNS_FILES ? file : Json.wellFormed(type.getName() + "#" + name);
    tests.computeIfAbsent(id, key -> new ArrayList<>()).add(test);
    if (!Environment.RUNS_FILES) {
      files.computeIfAbsent(file, key -> new TreeSet<>()).add(id);
      testsOfFiles.computeIfAbsent(file, key -> new ArrayList<>()).add(test);
    }
  }

  boolean isEmpty() {
    return tests.isEmpty();
  }

  /** Runs tests until the explorer has no more orders. */
  void serve(BiConsumer<List<T>, Trial> runner) {
    if (isEmpty()) {
      return;
    }
    Set<String> ids = tests.keySet();
    String id = post(Map.of("protocol", PROTOCOL, "runner", "JUnit", "tests", ids, "files", files));
    while (id != null) {
      Map<String, Object> result = run(id, runner);
      if (System.getProperty("surefire.test.class.path") != null) {
        result.put("rerun", List.of("-Dtest=" + id.replaceAll(".*/java/|\\[.*", "")));
      }
      id = post(result);
    }
    Gradle.failIfCached();
  }

  private Map<String, Object> run(String id, BiConsumer<List<T>, Trial> runner) {
    Thread thread = Thread.currentThread();
    ClassLoader context = thread.getContextClassLoader();
    Properties properties = (Properties) System.getProperties().clone();
    Trial trial = new Trial(loader);
    try {
      current = trial;
      thread.setContextClassLoader(trial.loader);
      trial.begin("setup");
      List<T> unit = tests.getOrDefault(id, testsOfFiles.get(id));
      runner.accept(Objects.requireNonNull(unit, "a new JVM found other tests"), trial);
    } catch (RuntimeException | LinkageError error) {
      trial.fail(error);
    } finally {
      // A test that a fault has cut short may not have undone its changes.
      current = null;
      thread.setContextClassLoader(context);
      System.setProperties(properties);
      Thread.interrupted();
    }
    Map<String, Object> result = trial.result();
    if (!Environment.RUNS_ONE_TRIAL) {
      trial.interruptThreads();
    }
    return result;
  }

  /** Returns the test that the response names, or null. Ends the JVM if the explorer is gone. */
  static String post(Map<String, ?> message) {
    byte[] body = Json.encode(message).getBytes(StandardCharsets.US_ASCII);
    try {
      HttpURLConnection connection =
          (HttpURLConnection) Environment.EXPLORER.toURL().openConnection(Proxy.NO_PROXY);
      connection.setDoOutput(true);
      // Only a streamed request is never sent twice.
      connection.setFixedLengthStreamingMode(body.length);
      try (OutputStream output = connection.getOutputStream()) {
        output.write(body);
      }
      try (InputStream input = connection.getInputStream()) {
        byte[] response = input.readNBytes(RESPONSE_SIZE_MAX);
        return Json.member(new String(response, StandardCharsets.UTF_8), "test");
      }
    } catch (IOException error) {
      System.err.println("atoll: lost the connection to the explorer: " + error);
      Runtime.getRuntime().halt(1);
      return null;
    }
  }
}
