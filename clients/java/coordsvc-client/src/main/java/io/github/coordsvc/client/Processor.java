package io.github.coordsvc.client;

/** Makes a {@link Handler} of a framework's processor that has threads of its own. */
public final class Processor {
  /** Starts or stops a processor, and returns when that is done. */
  @FunctionalInterface
  public interface Step {
    /** Does the step. */
    void run() throws Exception;
  }

  private Processor() {}

  /** Returns a handler that calls start, and stop when the subscription ends here. */
  public static Handler of(Step start, Step stop) {
    return of(share -> start.run(), share -> stop.run());
  }

  /**
   * Is like {@link #of(Step, Step)}, for steps that need the name or the fencing token.
   *
   * <p>Neither step is interrupted. Stop is also called after a start that has thrown, which may
   * have left threads behind. The next owner starts when stop has returned or thrown.
   */
  public static Handler of(Handler start, Handler stop) {
    return share -> {
      share.own();
      share.stopInterrupting();
      try {
        start.run(share);
      } catch (Exception | Error cause) {
        stopAfter(cause, stop, share);
        throw cause;
      }
      share.ready();
      share.awaitEnd();
      stop.run(share);
    };
  }

  private static void stopAfter(Throwable cause, Handler stop, Share share) {
    try {
      stop.run(share);
    } catch (Exception second) {
      cause.addSuppressed(second);
    }
  }
}
