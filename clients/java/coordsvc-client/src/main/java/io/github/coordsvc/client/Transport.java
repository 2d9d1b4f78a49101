package io.github.coordsvc.client;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/** Sends single HTTP requests. */
final class Transport {
  /** While requests fail, the connections are replaced this often. */
  private static final double RENEW_EVERY = 30;

  private final HttpClient.Builder clients;
  private final Path caFile;
  private String caVersion;
  private HttpClient client;
  private double renewAt;
  private boolean failing;

  Transport(Path caFile) {
    // With HTTP/2, one silent connection would take all requests with it.
    clients =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).executor(Background.REQUESTS);
    this.caFile = caFile;
    if (caFile != null) {
      caVersion = versionOf(caFile);
      clients.sslContext(trusting(caFile));
    }
    client = clients.build();
  }

  private static SSLContext trusting(Path caFile) {
    try {
      String text =
          new String(Files.readAllBytes(caFile), StandardCharsets.UTF_8).replace("\uFEFF", "");
      InputStream pem = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate authority :
          CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        store.setCertificateEntry("ca-" + store.size(), authority);
      }
      if (store.size() == 0) {
        throw new IOException("it is empty");
      }
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException(
          "cannot read PEM certificates from " + caFile + ": " + e, e);
    }
  }

  /** Is empty for a missing file, and for a pipe, which can be read only once. */
  private static String versionOf(Path file) {
    try {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      return found.isRegularFile()
          ? found.fileKey() + " " + found.size() + " " + found.lastModifiedTime()
          : "";
    } catch (IOException e) {
      return "";
    }
  }

  /** Follows the CA file. */
  private synchronized HttpClient client() {
    String version = caFile == null ? "" : versionOf(caFile);
    if (!version.isEmpty() && !version.equals(caVersion)) {
      try {
        client = clients.sslContext(trusting(caFile)).build();
        caVersion = version;
      } catch (IllegalArgumentException e) {
        // The file may be incomplete while it is replaced.
      }
    }
    return client;
  }

  SSLSocketFactory tls() {
    return client().sslContext().getSocketFactory();
  }

  /** The timeout covers the body too, unlike the request's own. */
  HttpResponse<String> send(HttpRequest.Builder request, double timeout)
      throws IOException, InterruptedException {
    request.timeout(Duration.ofNanos(Time.nanos(timeout)));
    // sendAsync would answer on the common pool, which a handler's parallel stream can fill.
    Future<HttpResponse<String>> answer =
        Background.REQUESTS.submit(
            () -> client().send(request.build(), HttpResponse.BodyHandlers.ofString()));
    try {
      return answer.get(Time.nanos(timeout), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new HttpTimeoutException("timed out");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    } finally {
      answer.cancel(true);
    }
  }

  /** Notes that the connections work, so that the next failure replaces them at once. */
  synchronized void worked() {
    renewAt = 0;
    failing = false;
  }

  /** A client may be broken for good, as when a full heap has ended its thread. */
  synchronized void failed() {
    if (failing) {
      renew();
    }
    failing = true;
  }

  /**
   * Gives up the idle connections: they may be as silent as the one that timed out, or lead to an
   * old address. A client cannot close them, and keeps a thread until it is collected. So an outage
   * replaces it only now and then.
   */
  synchronized void renew() {
    if (Time.now() >= renewAt) {
      client = clients.build();
      renewAt = Time.now() + RENEW_EVERY;
    }
  }
}
