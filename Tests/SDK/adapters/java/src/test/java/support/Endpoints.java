package support;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Arrays;

/** Prints the tables that each client sees at the given URLs, and at a mock server. */
public final class Endpoints {
  private Endpoints() {}

  /** Takes the URLs. */
  public static void main(String[] urls) throws IOException {
    Tables.create("real");
    Arrays.stream(urls).forEach(Endpoints::list);

    var mock = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    mock.createContext("/", exchange -> {
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write("{\"TableNames\": [\"mock\"]}".getBytes());
      exchange.close();
    });
    mock.start();
    try {
      list("http://127.0.0.1:" + mock.getAddress().getPort());
    } finally {
      mock.stop(0);
    }
  }

  private static void list(String url) {
    System.out.println(Tables.versionOne(url).listTables().getTableNames());
    System.out.println(Tables.sync(url).listTables().tableNames());
    System.out.println(Tables.async(url).listTables().join().tableNames());
  }
}
