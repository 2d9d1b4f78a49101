package io.github.coordsvc.client;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.SocketOption;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * A connection that stays open and unused. If the process dies, its kernel closes it, and the work
 * moves after 1 s. It is a plain socket, because HttpClient hides its local address.
 */
final class Lifeline {
  /** A lifeline that ends within this time was refused, as behind a proxy. */
  private static final double BRIEF = 5;

  /** The pause after a refusal grows fourfold, up to this. */
  private static final double LONGEST_PAUSE = 600;

  /** The kernel probes a silent connection after this time, and so notices a lost machine. */
  private static final int PROBE_AFTER = 15;

  private final Service service;
  private Socket socket;
  private volatile double due = Time.LONG_AGO;
  private double pause;

  Lifeline(Service service) {
    this.service = service;
  }

  /** Opens it at the replica that has answered last, unless it is open. */
  void keep(Map<String, Object> who) {
    if (Time.now() >= due) {
      due = Time.NEVER;
      Socket next = new Socket(Proxy.NO_PROXY);
      socket = next;
      Background.REQUESTS.execute(() -> attempt(next, who));
    }
  }

  void close() {
    try {
      if (socket != null) {
        socket.close();
      }
    } catch (IOException ignored) {
      // nothing was left to send
    }
  }

  private void attempt(Socket line, Map<String, Object> who) {
    double began = Time.now();
    try (line) {
      URI target = URI.create(service.answering() + "/v1/lifelines");
      if (!hasProxy(target)) {
        hold(connect(line, target), target, who);
      }
    } catch (IOException | RuntimeException ignored) {
      // the heartbeats report such faults
    } finally {
      boolean refused = Time.now() - began <= BRIEF;
      pause = refused ? Math.min(Math.max(4 * pause, BRIEF), LONGEST_PAUSE) : 0;
      due = Time.now() + pause;
    }
  }

  private static boolean hasProxy(URI target) {
    ProxySelector proxies = ProxySelector.getDefault();
    return proxies != null && !proxies.select(target).stream().allMatch(Proxy.NO_PROXY::equals);
  }

  private Socket connect(Socket line, URI target) throws IOException {
    boolean secure = target.getScheme().equalsIgnoreCase("https");
    int usualPort = secure ? 443 : 80;
    int port = target.getPort() < 0 ? usualPort : target.getPort();
    line.connect(new InetSocketAddress(target.getHost(), port));
    probeWhenSilent(line);
    if (!secure) {
      return line;
    }
    SSLSocket tls =
        (SSLSocket) service.transport.tls().createSocket(line, target.getHost(), port, true);
    SSLParameters parameters = tls.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS"); // or any host's certificate would do
    tls.setSSLParameters(parameters);
    return tls;
  }

  /** Finds the option by its name, because a runtime may lack the module jdk.net. */
  @SuppressWarnings("unchecked")
  private static void probeWhenSilent(Socket line) throws IOException {
    line.setKeepAlive(true);
    for (SocketOption<?> option : line.supportedOptions()) {
      if (option.name().equals("TCP_KEEPIDLE")) {
        line.setOption((SocketOption<Integer>) option, PROBE_AFTER);
      }
    }
  }

  /** Has no timeout, because giving up would look like a crash. */
  private void hold(Socket line, URI target, Map<String, Object> who) throws IOException {
    who.put("local_ip", line.getLocalAddress().getHostAddress());
    who.put("local_port", line.getLocalPort());
    String body = Json.write(who);
    String token = service.token();
    String request =
        ("POST " + target.getRawPath() + " HTTP/1.1\r\n")
            + ("Host: " + target.getRawAuthority() + "\r\n")
            + (token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n")
            + "Connection: close\r\nContent-Type: application/json\r\n"
            + ("Content-Length: " + body.getBytes(StandardCharsets.UTF_8).length + "\r\n\r\n")
            + body;
    line.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
    // With an unread answer, the kernel would send a reset instead.
    line.getInputStream().transferTo(OutputStream.nullOutputStream());
  }
}
