package io.github.coordsvc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class MembersTest {
  @RegisterExtension
  static final RealService SERVICE = new RealService("--config=src/test/resources/four-names.yaml");

  @Test
  void syncSparesMistypedMemberAndReplacesOneOfFullGroup() throws Exception {
    Members members = Coordsvc.group("full").withServers(SERVICE.url()).members();
    members.sync("t-{..}", Map.of("t-a", "1", "t-b", "1", "t-c", "1", "t-old", "1"));
    Map<String, String> table = Map.of(" T-a", "1", "t-b\r", "1", "t-c", "1", "t-new", "1");
    assertThrows(IllegalArgumentException.class, () -> members.sync("t-{..}", table));
    assertEquals(4, members.remove("t-a", "t-b", "t-c", "t-new").removed());
  }
}
