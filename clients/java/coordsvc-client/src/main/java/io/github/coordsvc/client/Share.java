package io.github.coordsvc.client;

import java.io.InterruptedIOException;
import java.net.SocketException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * A subscription that this process owns, or a term of leadership. It is safe for concurrent use.
 */
public final class Share {
  private final String subscription;
  private final long index;
  private final String config;
  private final CompletableFuture<Void> granted = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
  private final Map<String, Object> work = new LinkedHashMap<>();

  final Stopper stopper = new Stopper();

  /** Is null while the share is being prepared, and under an election. */
  volatile Checkpoint checkpoint;

  String whyNoCheckpoint = "coordsvc granted the subscription without its checkpoint";

  /** The worker's limit of steps. */
  Slots slots = new Slots(Integer.MAX_VALUE);

  /** Is null without a worker. */
  Outbox outbox;

  /** Is null unless the handler is a step. */
  volatile StepLoop steps;

  /** Is done while a step runs whose timeout has passed. */
  volatile CompletableFuture<Void> timedOut = new CompletableFuture<>();

  /** What the running step has passed to {@link #nextIn}, or null. */
  volatile Duration chosenWait;

  /** Is null outside a step. */
  volatile CheckpointReads reads;

  /** The step that was due at the start has not succeeded yet. */
  volatile boolean unproved;

  /** It is 0 while the share is only being prepared. */
  private volatile long token;

  private volatile boolean owned = true;
  private volatile boolean awaited;
  private volatile boolean starting;
  private BooleanSupplier valid = () -> true;
  private Runnable onChange = () -> {};
  private Thread thread;
  private boolean interruptible = true;
  private long position;
  private long reports;

  /** Creates a share for a test of your handler. {@link #end} stops it. */
  public Share(String subscription, long token) {
    this(subscription, token, -1, null);
  }

  /**
   * Creates a share of a range or a member for a test. Pass -1 for no index, and null for no
   * config.
   */
  public Share(String subscription, long token, long index, String config) {
    this.subscription = subscription;
    this.token = token;
    this.index = index;
    this.config = config;
    checkpoint = new Checkpoint(token, "null", Time.LONG_AGO, null);
    if (token != 0) {
      granted.complete(null);
    }
  }

  /** Returns the subscription's name, or the election's. */
  public String subscription() {
    return subscription;
  }

  /**
   * Returns the fencing token. Store it before you read the subscription's position, and send it
   * with each write.
   *
   * @throws IllegalStateException for a staged share before {@link #own}
   */
  public long token() {
    requireOwned();
    return token;
  }

  /** Returns the number in a range, such as 3 for invoices-3 of {@code invoices-{0..15}}. */
  public OptionalLong index() {
    return index < 0 ? OptionalLong.empty() : OptionalLong.of(index);
  }

  /** Returns the JSON that was added with its member. A new one restarts the handler. */
  public Optional<String> config() {
    return Optional.ofNullable(config);
  }

  /**
   * Returns false once the handler is asked to stop. In an election, and with {@code when_cut_off:
   * stop}, it reads the clock, so it is right after a pause too. Otherwise only the next heartbeat
   * shows a takeover.
   */
  public boolean isHeld() {
    if (!valid.getAsBoolean()) {
      end();
    }
    return !isAsked();
  }

  /**
   * Returns why the handler must stop, and by when. Until that deadline it is not interrupted, and
   * may finish what it has begun.
   */
  public Optional<Stop> stopping() {
    return isHeld() ? Optional.empty() : stopper.stop();
  }

  /**
   * Waits, and returns {@link #isHeld}. It returns false as soon as the handler is asked to stop,
   * or its step times out.
   */
  public boolean sleep(Duration duration) {
    if (duration.compareTo(Duration.ZERO) > 0) {
      Time.awaitAny(Time.seconds(duration), stopper.asked, timedOut);
    }
    return isHeld() && !timedOut.isDone();
  }

  /**
   * Returns the value that this or an earlier owner saved last. The type is Long, Integer, Double,
   * BigDecimal, String, Boolean, Map or List. Numbers in the last two are BigDecimal. Each read
   * returns a copy, which a step may change and return. Once a step has changed a copy, its further
   * reads have that change too.
   */
  public <T> Optional<T> checkpoint(Class<T> type) {
    String text = ownCheckpoint().text();
    CheckpointReads inStep = reads;
    return CheckpointValue.as(inStep == null ? Json.read(text) : inStep.read(text), type);
  }

  /**
   * Replaces the checkpoint, and returns at once. The next heartbeat carries the newest value, and
   * a stop waits for it. So only a crash makes the next owner repeat work. Null clears it.
   *
   * @throws IllegalArgumentException unless the value is made of strings, numbers, booleans, maps
   *     and lists, and has at most 1 KiB as JSON
   */
  public void save(Object value) {
    CheckpointReads inStep = reads;
    ownCheckpoint().save(inStep == null ? value : inStep.toSave(value));
    if (inStep != null) {
      reads = inStep.afterSave(value);
    }
    if (steps != null) {
      countReport();
    }
  }

  /**
   * Chooses when the next step begins, counted from the end of this one. That holds also across
   * owners, and if this step fails. Use zero for a backlog.
   */
  public void nextIn(Duration wait) {
    if (wait.compareTo(Duration.ofDays(366)) > 0) {
      Background.warn(
          "the next step of "
              + subscription()
              + " is over a year away; nextIn takes a delay, not a time");
    }
    chosenWait = wait.isNegative() ? Duration.ZERO : wait;
  }

  /**
   * Blocks until the service has stored what was saved. It waits through an outage.
   *
   * @throws LostException if the service refuses the value, or the handler's grace ends first
   */
  public void flush() {
    ownCheckpoint().flush(ended);
  }

  Checkpoint ownCheckpoint() {
    requireOwned();
    if (checkpoint == null) {
      throw new IllegalStateException(whyNoCheckpoint);
    }
    return checkpoint;
  }

  /** Throws {@link LostException} if the handler or its step must stop at once. */
  public void check() {
    if (timedOut.isDone()) {
      throw new LostException("the step of " + subscription + " has timed out");
    }
    if (!isHeld() && hasEnded()) {
      throw new LostException(subscription + " has ended for this process (token " + token + ")");
    }
  }

  /** Blocks until the handler must stop. It clears the interrupt, so that the cleanup can block. */
  public void awaitEnd() {
    stopper.asked.join();
    Thread.interrupted();
  }

  /**
   * Says that a staged handler has loaded what it can, and returns the token once the previous
   * owner has stopped. That owner may have written meanwhile, so read the subscription's position
   * only afterwards. Before this call, a staged handler must not write.
   *
   * @throws LostException if the handler must stop
   */
  public long own() {
    if (!owned) {
      awaited = true;
      onChange.run();
      CompletableFuture.anyOf(granted, ended).join();
    }
    check();
    owned = true;
    return token;
  }

  /** Ends the start of a staged handler: the subscription counts as served from now on. */
  public void ready() {
    requireOwned();
    if (starting) {
      starting = false;
      onChange.run();
    }
  }

  private void requireOwned() {
    if (!owned) {
      throw new IllegalStateException("this staged share is not owned yet; call own() first");
    }
  }

  /** Counts handled messages. After {@link #own}, it implies {@link #ready}. */
  public void progress(long handled) {
    synchronized (work) {
      countReport();
      position = Math.max(position + handled, 0);
      work.put("position", Math.min(position, 1L << 53));
    }
    if (owned) {
      ready();
    }
  }

  /** Also reports the age of the oldest message that is not handled; zero for none. */
  public void progress(long handled, Duration behind) {
    synchronized (work) {
      work.put("behind_seconds", lagSeconds(behind));
    }
    progress(handled);
  }

  static double lagSeconds(Duration behind) {
    return Math.min(Math.max(Time.seconds(behind), 0), 1e9);
  }

  /**
   * Says what the subscription costs now, such as its events a second, in a unit that the whole
   * group shares. The service then balances the workers' loads instead of their counts. The value
   * holds until the next call. NaN and infinities are ignored.
   */
  public void load(double load) {
    if (Double.isFinite(load)) {
      synchronized (work) {
        work.put("load", Math.min(Math.max(load, 0), 1e15));
      }
    }
  }

  /** Stops the handler. The package calls it, and so may a test. */
  public synchronized void end() {
    stopper.noteLoss();
    if (thread != null && interruptible && !hasEnded()) {
      thread.interrupt(); // first, so that awaitEnd finds the interrupt that it clears
    }
    ended.complete(null);
    stopper.asked.complete(null);
  }

  /** Asks the handler to stop, and ends it when its grace is over. Returns when that will be. */
  synchronized double askToStop(String reason, String intent, double now, Deadline latest) {
    boolean sooner = stopper.note(reason, intent, now, owned ? latest : new Deadline(now, ""));
    Deadline deadline = stopper.interruptAt();
    boolean passed = now >= deadline.at();
    if (steps != null && (sooner || passed)) {
      steps.noteStop(deadline, passed);
    }
    if (!passed) {
      stopper.asked.complete(null);
      return deadline.at();
    }
    end();
    return Time.NEVER;
  }

  synchronized boolean isAsked() {
    return stopper.asked.isDone();
  }

  boolean isLoading() {
    return !isAsked() && starting && !isPrepared();
  }

  boolean hasEnded() {
    synchronized (this) { // an interrupted handler must see that its share has ended
      return ended.isDone();
    }
  }

  long grantedToken() {
    return token;
  }

  void grant(long token) {
    this.token = token;
    granted.complete(null);
  }

  /** Call it before {@link #run}. */
  void stage(Runnable onChange) {
    this.onChange = onChange;
    owned = false;
    starting = true;
  }

  boolean serves() {
    return !isAsked() && !starting;
  }

  boolean isPrepared() {
    return !isAsked() && awaited && token == 0;
  }

  void countReport() {
    synchronized (work) {
      reports++;
      work.put("reports", reports);
    }
    if (steps != null) {
      steps.noteProgress();
    }
  }

  long position() {
    synchronized (work) {
      return position;
    }
  }

  /** The service finds a stall by a count that stands still. A known step that waits needs none. */
  Map<String, Object> work() {
    boolean waits = steps != null && steps.waitsInOrder();
    if (waits) {
      countReport();
    }
    Map<String, Object> entry;
    synchronized (work) {
      entry = new LinkedHashMap<>(work);
    }
    if (waits && steps.isKnown() && !entry.containsKey("position")) {
      entry.remove("reports");
    }
    return entry;
  }

  synchronized void stopInterrupting() {
    interruptible = false;
    Thread.interrupted();
  }

  /** How a handler ended. failure is null if it returned. */
  record Outcome(boolean wasStopped, Throwable failure) {
    /** Returns whether a stopped handler threw more than the sign of its stop. */
    boolean failedWhileStopping() {
      Throwable cause = failure;
      for (int depth = 0; cause != null && depth < 8; depth++) {
        if (cause instanceof LostException
            || cause instanceof InterruptedException
            || cause instanceof InterruptedIOException
            || cause instanceof ClosedByInterruptException
            // A virtual thread in a socket's read gets this.
            || cause instanceof SocketException
                && "Closed by interrupt".equals(cause.getMessage())) {
          return false;
        }
        cause = cause.getCause();
      }
      return failure != null;
    }
  }

  /** Runs a handler on a new thread. The share ends by itself as soon as valid is false. */
  CompletableFuture<Outcome> run(Handler handler, ThreadFactory threads, BooleanSupplier valid) {
    this.valid = valid;
    try {
      threads.newThread(() -> outcome.complete(call(handler))).start();
    } catch (RuntimeException | OutOfMemoryError noThread) {
      outcome.complete(finish(noThread));
    }
    return outcome;
  }

  private Outcome call(Handler handler) {
    try {
      synchronized (this) {
        thread = Thread.currentThread();
      }
      check();
      handler.run(this);
      return finish(null);
    } catch (Throwable failure) { // an Error must free the subscription too
      return finish(failure);
    }
  }

  private synchronized Outcome finish(Throwable failure) {
    thread = null;
    Outcome result = new Outcome(!isHeld(), failure);
    end();
    return result;
  }

  /**
   * Waits until done is, or the time has passed. A handler in System.exit never returns, and waits
   * for the shutdown hook that calls this. So it counts as stopped.
   */
  static void awaitStop(double seconds, CompletableFuture<?> done, Collection<Share> shares) {
    for (double end = Time.now() + seconds; !done.isDone() && Time.now() < end; ) {
      Time.awaitAny(Math.min(0.25, end - Time.now()), done);
      shares.stream().filter(Share::isExiting).forEach(s -> s.outcome.complete(s.finish(null)));
    }
  }

  private synchronized boolean isExiting() {
    return thread != null
        && Stream.of(thread.getStackTrace())
            .anyMatch(f ->
                f.getClassName().equals("java.lang.Runtime") && f.getMethodName().equals("exit"));
  }
}
