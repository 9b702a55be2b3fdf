import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/** Waits for 20 s in each of Java's ways, and prints the way's name. */
public final class Waits {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static void step(String name, Callable<?> wait) {
    try {
      wait.call();
    } catch (Exception timeout) {
      System.err.println(timeout);
    }
    System.out.println(name);
  }

  /** Takes the port of a server that never responds. */
  public static void main(String[] arguments) {
    var url = URI.create("http://127.0.0.1:" + arguments[0]);
    var limit = ClientOverrideConfiguration.builder().apiCallTimeout(TIMEOUT).build();
    var sync = DynamoDbClient.builder().endpointOverride(url).overrideConfiguration(limit).build();
    var async =
        DynamoDbAsyncClient.builder().endpointOverride(url).overrideConfiguration(limit).build();
    var http = HttpClient.newHttpClient();
    var request = HttpRequest.newBuilder(url).timeout(TIMEOUT).build();
    var timer = Executors.newSingleThreadScheduledExecutor();
    System.out.println("start");
    step("sleep", () -> {
      Thread.sleep(TIMEOUT.toMillis());
      return null;
    });
    step("monitor", () -> {
      synchronized (url) {
        url.wait(TIMEOUT.toMillis());
      }
      return null;
    });
    step("future", () -> new CompletableFuture<>().get(20, TimeUnit.SECONDS));
    step("executor", () -> timer.schedule(() -> 0, 20, TimeUnit.SECONDS).get());
    step("socket", () -> {
      var socket = new Socket(url.getHost(), url.getPort());
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      return socket.getInputStream().read();
    });
    step("http", () -> http.send(request, HttpResponse.BodyHandlers.discarding()));
    step("SDK", sync::listTables);
    step("asynchronous SDK", () -> async.listTables().get());
    System.exit(0);
  }
}
