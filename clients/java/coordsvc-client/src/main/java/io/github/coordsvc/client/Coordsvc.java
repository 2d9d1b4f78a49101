package io.github.coordsvc.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A group, and how to reach the service. It is immutable, and the beginning of every call.
 *
 * <pre>{@code
 * try (Worker worker = Coordsvc.worker("orders").serve("invoices-{0..3}", this::project).start()) {
 *   worker.awaitDrain();
 * }
 * }</pre>
 */
public final class Coordsvc {
  final String group;
  final List<String> servers;
  final String instanceId;
  final Supplier<String> token;
  final Path caFile;
  final boolean stands;

  /** Is shared, because it has connections and a thread. */
  private Members members;

  Coordsvc(
      String group, List<String> servers, String instanceId, Supplier<String> token, Path caFile) {
    this(group, servers, instanceId, token, caFile, true);
  }

  private Coordsvc(
      String group,
      List<String> servers,
      String instanceId,
      Supplier<String> token,
      Path caFile,
      boolean stands) {
    this.stands = stands;
    this.group = group;
    this.servers = servers;
    this.instanceId = instanceId;
    this.token = token;
    this.caFile = caFile;
  }

  /**
   * Names the processes that share the work. The other settings come from COORDSVC_SERVER,
   * COORDSVC_TOKEN and COORDSVC_TLS_CA_FILE. Without the first, the service is at 127.0.0.1:8080.
   */
  public static Coordsvc group(String group) {
    if (group.isBlank()) {
      throw new IllegalArgumentException("the group is empty");
    }
    String token = variable("COORDSVC_TOKEN").orElse("");
    return new Coordsvc(
        group.strip(),
        List.of(variable("COORDSVC_SERVER").orElse("http://127.0.0.1:8080")),
        null,
        () -> token,
        variable("COORDSVC_TLS_CA_FILE").map(Path::of).orElse(null));
  }

  private static Optional<String> variable(String name) {
    return Optional.ofNullable(System.getenv(name)).filter(value -> !value.isBlank());
  }

  /** Sets the URLs of one or several replicas. Each text may have several, with commas between. */
  public Coordsvc withServers(String... urls) {
    return new Coordsvc(group, List.of(urls), instanceId, token, caFile, stands);
  }

  /** Sets an id that is unique in the group. The default is the host's name and the process id. */
  public Coordsvc withInstanceId(String id) {
    return new Coordsvc(group, servers, id.isBlank() ? null : id.strip(), token, caFile, stands);
  }

  /** Sets the bearer token. */
  public Coordsvc withToken(String token) {
    Objects.requireNonNull(token, "token");
    return new Coordsvc(group, servers, instanceId, () -> token, caFile, stands);
  }

  /** Sets a file with the token. It is read for each request, so it may be replaced. */
  public Coordsvc withTokenFile(Path file) {
    Supplier<String> read =
        () -> {
          try {
            return Files.readString(file);
          } catch (IOException e) {
            throw new UncheckedIOException("cannot read the token file " + file, e);
          }
        };
    return new Coordsvc(group, servers, instanceId, read, caFile, stands);
  }

  /** Sets the PEM certificates that verify https. The default is the JVM's trust store. */
  public Coordsvc withCaFile(Path file) {
    return new Coordsvc(group, servers, instanceId, token, file, stands);
  }

  /** Switches elections off, as for a test. An elector then sends nothing, and ends at once. */
  public Coordsvc withoutElections() {
    return new Coordsvc(group, servers, instanceId, token, caFile, false);
  }

  /** Is short for {@code group(group).worker()}. */
  public static Worker.Builder worker(String group) {
    return group(group).worker();
  }

  /** Prepares a worker that gets its subscriptions from the service. */
  public Worker.Builder worker() {
    return new Worker.Builder(this);
  }

  /** Prepares the heartbeats of a program that chooses its work itself. */
  public Reporter.Builder reporter() {
    return new Reporter.Builder(this);
  }

  /** Prepares the reports of a scheduled job, whose next run must begin within the given time. */
  public Job job(String name, Duration nextRunWithin) {
    return new Job(this, name, nextRunWithin);
  }

  /** Prepares a candidate for an election of this group. */
  public Elector.Builder election(String name) {
    return new Elector.Builder(this, name);
  }

  /** Returns the group's members: subscriptions that come and go at run time. */
  public synchronized Members members() {
    if (members == null) {
      members = new Members(new Service(this));
    }
    return members;
  }

  /** Follows the group's owners in the background, until it is closed. */
  public Owners watchOwners() {
    return Owners.watch(new Service(this));
  }

  /**
   * Returns the subscription of a range such as {@code shard-{0..23}} for a key, as in all
   * packages.
   */
  public static String shardOf(String key, String pattern) {
    Range range =
        Range.parse(pattern)
            .filter(r -> r.first() <= r.last())
            .orElseThrow(() ->
                new IllegalArgumentException(pattern + " is not a range such as shard-{0..23}"));
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256").digest(key.getBytes(StandardCharsets.UTF_8));
      long number = Integer.toUnsignedLong(ByteBuffer.wrap(hash).getInt());
      return range.name(range.first() + number % (range.last() - range.first() + 1));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e); // every JVM has it
    }
  }

  String instanceIdOrDefault() {
    return instanceId != null ? instanceId : hostName() + "-" + ProcessHandle.current().pid();
  }

  /** Asks the resolver last, because that can take seconds, or fail in a container. */
  private static String hostName() {
    try {
      Path kernel = Path.of("/proc/sys/kernel/hostname");
      return Files.isReadable(kernel)
          ? Files.readAllLines(kernel).get(0)
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException e) {
      return "java";
    }
  }
}
