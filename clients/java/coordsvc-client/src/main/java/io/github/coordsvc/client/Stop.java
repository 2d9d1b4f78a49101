package io.github.coordsvc.client;

import java.time.Instant;
import java.util.Optional;

/**
 * Why a handler must stop, and by when.
 *
 * @param reason "moved", "drained", "paused", "removed", "restarted" or "failed"; more may be
 *     added. It is {@link #LOST} if another worker may run the subscription already.
 * @param deadline when the handler's thread is interrupted
 * @param intent why the worker leaves, such as "graceful"; only with the reason "drained"
 */
public record Stop(String reason, Instant deadline, Optional<String> intent) {
  /** The reason for which a handler gets no grace. */
  public static final String LOST = "lost";
}
