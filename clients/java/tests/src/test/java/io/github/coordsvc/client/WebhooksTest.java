package io.github.coordsvc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class WebhooksTest {
  @RegisterExtension static final RealService SERVICE = new RealService();

  private record Request(byte[] body, Headers headers) {}

  @Test
  void verifiesRealDeliveryAndNothingElse() throws Exception {
    CompletableFuture<Request> received = new CompletableFuture<>();
    HttpServer receiver = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          byte[] body = exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(204, -1);
          received.complete(new Request(body, exchange.getRequestHeaders()));
        });
    receiver.start();
    String url = "http://127.0.0.1:" + receiver.getAddress().getPort();
    Fields webhook = Fields.read(SERVICE.call("POST", "/v1/webhooks", "{\"url\":\"" + url + "\"}"));
    SERVICE.call("POST", "/v1/webhooks/" + webhook.text("id") + "/test", "");
    Request request = received.get();
    receiver.stop(0);

    Webhooks webhooks = new Webhooks(webhook.text("secret") + "\n");
    Webhooks.Delivery delivery = webhooks.verify(request.body, request.headers::getFirst);
    assertEquals(request.headers.getFirst("webhook-id"), delivery.id());
    assertEquals("webhook.test", delivery.type());

    byte[] longer = Arrays.copyOf(request.body, request.body.length + 1);
    assertThrows(
        VerificationException.class, () -> webhooks.verify(longer, request.headers::getFirst));
    assertThrows(VerificationException.class, () -> webhooks.verify(request.body, name -> null));
    assertThrows(
        VerificationException.class,
        () -> new Webhooks("whsec_b3RoZXI=").verify(request.body, request.headers::getFirst));
    Exception old =
        assertThrows(
            VerificationException.class, () -> webhooks.verify(request.body, name -> "1000000000"));
    assertTrue(old.getMessage().contains("five minutes"));
  }
}
