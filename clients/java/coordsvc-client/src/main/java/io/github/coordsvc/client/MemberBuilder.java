package io.github.coordsvc.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The settings that a {@link Worker}, a {@link Reporter} and a {@link Job} share.
 *
 * @param <B> the builder itself
 */
public abstract sealed class MemberBuilder<B> permits Worker.Builder, Reporter.Builder, Job {
  private final Coordsvc settings;
  private final Map<String, String> labels = new HashMap<>();
  private Duration drain = Duration.ofSeconds(30);

  MemberBuilder(Coordsvc settings) {
    this.settings = settings;
  }

  abstract B self();

  /**
   * Adds a label for the dashboard. Set {@code version} to something that changes with each
   * rollout.
   */
  public B label(String name, String value) {
    labels.put(
        Objects.requireNonNull(name, "name"),
        Objects.requireNonNull(value, "the value of " + name));
    return self();
  }

  /**
   * Sets the time from the beginning of the drain until the work should have stopped. Default: 30
   * s.
   */
  public B drainWithin(Duration drain) {
    if (drain.isNegative() || drain.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException("the drain is " + drain + "; give 0 to 24 hours");
    }
    this.drain = drain;
    return self();
  }

  Member newMember() {
    return new Member(settings, labels, drain);
  }
}
