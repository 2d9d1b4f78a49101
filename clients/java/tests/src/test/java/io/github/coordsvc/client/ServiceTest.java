package io.github.coordsvc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ServiceTest {
  @RegisterExtension static final RealService SERVICE = new RealService();

  @Test
  void asksNoFurtherReplicaAfterUntil() throws Exception {
    Service both = new Service(SERVICE.newGroup().withServers("http://127.0.0.1:1", SERVICE.url()));
    Call peers = Call.get("/v1/peers").within(30);
    assertThrows(UnreachableException.class, () -> both.call(peers.until(Time.now())));
    assertEquals(List.of(), both.call(peers.until(Time.now() + 60)).objects("items"));
  }

  @Test
  void longPollReachesTheOnlyReplicaThatAnswers() {
    Coordsvc group = SERVICE.newGroup();
    Service three =
        new Service(group.withServers("http://127.0.0.1:1", "http://127.0.0.1:2", SERVICE.url()));
    Call peers = Call.get("/v1/peers").within(30);
    assertThrows(UnreachableException.class, () -> Background.resultOf(three.waitAtTwo(peers)));
    assertEquals(List.of(), three.waitAtTwo(peers).join().objects("items"));
  }
}
