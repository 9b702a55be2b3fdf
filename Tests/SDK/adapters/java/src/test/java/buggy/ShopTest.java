package buggy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static support.Tables.DB;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import support.Tables;

class ShopTest {
  // Each trial must run this again, because the explorer deletes the table.
  static {
    Tables.create("views");
  }

  @Test
  void countsViews() {
    new Views(DB).add("home");
    assertEquals(1, Tables.amount("views", "home"));
  }

  @Test
  void listsHosts() {
    Tables.create("hosts", "a", "b", "c");
    assertEquals(3, new Hosts(Tables.versionOne(Tables.ENDPOINT)).names().size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"ada", "bob"})
  void savesProfiles(String user) {
    Tables.create("profiles");
    assertTrue(new Profiles(Tables.async(Tables.ENDPOINT)).save(user).join());
  }

  @Test
  void takesStock() {
    Tables.create("stock", "tea");
    for (int taken = 1; taken <= 2; taken++) {
      assertEquals(100 - taken, new Stock(DB).take("tea", 1));
    }
  }

  @Test
  void transfers() {
    Tables.create("accounts", "ada", "bob");
    new Accounts(DB).transfer("ada", "bob", 30);
    assertEquals(70, Tables.amount("accounts", "ada"));
    assertEquals(130, Tables.amount("accounts", "bob"));
  }
}
