package io.github.coordsvc.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/**
 * The addresses of a group's subscriptions. Its workers must set the label {@code address}.
 *
 * <p>While the service is unavailable, the last map stays in use. It is a hint: the receiver of a
 * request must check that it still has the subscription.
 */
public final class Owners implements AutoCloseable {
  private static final int HOLD = 30;
  private static final double RETRY_AFTER = 0.5;

  /** What is known at one time. failure is null while the service answers. */
  private record Snapshot(
      long version,
      Map<String, Fields> byName,
      RuntimeException failure,
      CountDownLatch outdated) {}

  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private volatile Snapshot known = new Snapshot(0, Map.of(), null, new CountDownLatch(1));

  private Owners() {}

  static Owners watch(Service service) {
    Owners owners = new Owners();
    Background.threads("owners", true).newThread(() -> owners.follow(service)).start();
    return owners;
  }

  /**
   * Returns the owner's address, from memory. During a handover it waits for at most the timeout.
   */
  public String of(String subscription, Duration timeout)
      throws InterruptedException, TimeoutException {
    return otherThan(null, subscription, timeout);
  }

  /** Is like {@link #of}, but waits for another address than the one that has refused a request. */
  public String otherThan(String address, String subscription, Duration timeout)
      throws InterruptedException, TimeoutException {
    double deadline = Time.now() + Time.seconds(timeout);
    while (true) {
      Snapshot now = known;
      if (closed.isDone()) {
        throw new IllegalStateException("the watch of the owners is closed");
      }
      Fields owner = now.byName.get(subscription);
      if (owner != null && !owner.has("address")) {
        throw new CoordsvcException(
            owner.text("instance_id") + " serves " + subscription + ", but has no label address");
      }
      if (owner != null && !owner.text("address").equals(address)) {
        return owner.text("address");
      }
      if (now.failure instanceof RefusedException) {
        throw now.failure;
      }
      if (!now.outdated.await(Time.nanos(deadline - Time.now()), TimeUnit.NANOSECONDS)) {
        throw new TimeoutException("no worker took " + subscription + " within " + timeout);
      }
    }
  }

  /** Ends the watch. Calls that wait then throw. */
  @Override
  public void close() {
    closed.complete(null);
  }

  private void follow(Service service) {
    long seen = 0;
    while (!closed.isDone()) {
      try {
        seen = read(service, seen);
      } catch (OutOfMemoryError expected) {
        LockSupport.parkNanos(Time.nanos(RETRY_AFTER)); // any other call could need memory
      }
    }
    known.outdated.countDown();
  }

  /** Waits for a map that differs from the one seen, and returns the version to wait on next. */
  private long read(Service service, long seen) {
    String path = service.workloadPath() + "/owners?wait=" + HOLD + "&version=" + seen;
    CompletableFuture<Fields> answer = service.waitAtTwo(Call.get(path).holding(HOLD, ""));
    Time.awaitAny(Time.NEVER, answer, closed);
    return answer.isDone() ? take(answer, seen) : seen;
  }

  /** Returns the version to wait on next. */
  private long take(CompletableFuture<Fields> answer, long seen) {
    Snapshot old = known;
    try {
      Fields map = Background.resultOf(answer);
      long version = map.integer("version");
      // A replica that no longer leads may answer late.
      publish(
          Math.max(version, old.version), version < old.version ? old.byName : byName(map), null);
      return version;
    } catch (RuntimeException e) {
      if (old.failure == null) {
        Background.warn("owners not read; using the last map: " + e.getMessage());
      }
      publish(old.version, old.byName, e);
      Time.awaitAny(RETRY_AFTER, closed);
      return seen;
    }
  }

  private static Map<String, Fields> byName(Fields map) {
    Map<String, Fields> byName = new HashMap<>();
    for (Fields owner : map.objects("owners")) {
      owner.list("subscriptions").forEach(name -> byName.put(name.toString(), owner));
    }
    return byName;
  }

  private void publish(long version, Map<String, Fields> byName, RuntimeException failure) {
    Snapshot old = known;
    known = new Snapshot(version, byName, failure, new CountDownLatch(1));
    old.outdated.countDown();
  }
}
