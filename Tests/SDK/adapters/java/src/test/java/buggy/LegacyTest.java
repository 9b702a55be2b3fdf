package buggy;

import static org.junit.Assert.assertEquals;
import static org.junit.Assume.assumeTrue;

import org.junit.BeforeClass;
import org.junit.Ignore;
import org.junit.Test;
import support.Tables;

/** Tests for JUnit 4. */
public class LegacyTest {
  @BeforeClass
  public static void createTable() {
    Tables.create("views");
  }

  @Test
  public void aborts() {
    assumeTrue(false);
  }

  // This passes only because the adapter removes timeouts.
  @Test(timeout = 1)
  public void countsViews() {
    new Views(Tables.DB).add("home");
    assertEquals(1, Tables.amount("views", "home"));
  }

  @Ignore
  @Test
  public void isIgnored() {}
}
