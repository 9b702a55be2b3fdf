package support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The ways in which a test can end. */
class OutcomesTest {
  @Test
  void hidesThePathFromChildren() throws IOException {
    var output = new ProcessBuilder("printenv", "ATOLL_EXPLORE").start().getInputStream();
    assertEquals("", URI.create(new String(output.readAllBytes()).strip()).getPath());
  }

  @Test
  void aborts() {
    assumeTrue(false);
  }

  @Disabled
  @Test
  void isDisabled() {}

  @Tag("excluded")
  @Test
  void isExcluded() {}

  @ParameterizedTest
  @ValueSource(booleans = {true, false, true})
  void failsOnce(boolean passes) {
    assertTrue(passes, "grüße");
  }

  @TestFactory
  List<DynamicTest> hasNoTests() {
    return List.of();
  }

  @Nested
  class BrokenSetup {
    @BeforeAll
    static void fail() {
      throw new IllegalStateException();
    }

    @Test
    void neverRuns() {}
  }
}
