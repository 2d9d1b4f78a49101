package io.github.coordsvc.client;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Sends the checkpoints of a worker's grants, until the service has answered them. Only the {@link
 * Loop} calls it.
 */
final class Outbox {
  /** How much of a heartbeat its checkpoints may take. The rest follows at once. */
  private static final int MAX_SENT = 256 << 10;

  private final Member member;
  private final Set<String> running;
  private final Map<String, Checkpoint> byName = new HashMap<>();

  /** The end of the wait that the service has asked for. */
  private double notBefore = Time.LONG_AGO;

  /** The service was rolled back to a version without checkpoints. */
  private boolean ignored;

  private boolean hurried;

  Outbox(Member member, Set<String> running) {
    this.member = member;
    this.running = running;
  }

  /** Returns null if the service has sent none. */
  Checkpoint of(String name, long token) {
    Checkpoint found = byName.get(name);
    return found != null && found.token == token ? found : null;
  }

  /** Takes the checkpoints of new grants, and drops those that are no longer needed. */
  void follow(List<Fields> grants) {
    Set<String> needed =
        grants.stream().map(grant -> grant.text("subscription")).collect(Collectors.toSet());
    needed.addAll(running);
    needed.addAll(holding());
    byName.keySet().retainAll(needed);
    for (Fields grant : grants) {
      String name = grant.text("subscription");
      long token = grant.integer("fencing_token");
      // Under a known token, this process has the newest value itself.
      if (grant.has("checkpoint") && of(name, token) == null) {
        Fields given = Fields.of(grant.all().get("checkpoint"));
        String text = given.has("json") ? given.text("json") : "null";
        double steppedAt = Time.now() - given.number("step_age_seconds", Time.NEVER);
        Runnable hurry = () -> member.loop.post(() -> hurried = true);
        byName.put(name, new Checkpoint(token, text, steppedAt, hurry));
      }
    }
  }

  private List<String> unsettled(boolean runs) {
    return byName.keySet().stream()
        .filter(name -> running.contains(name) == runs && byName.get(name).isUnsettled())
        .sorted(Comparator.comparingDouble(name -> byName.get(name).sentAt))
        .toList();
  }

  /** Returns the stopped subscriptions whose next owners must wait for their last checkpoints. */
  List<String> holding() {
    return ignored ? List.of() : unsettled(false);
  }

  /** Those of stopped handlers go first, then those that have waited longest. */
  void describe(Map<String, Object> heartbeat) {
    double now = Time.now();
    List<String> names = new ArrayList<>(holding());
    if (now >= notBefore) {
      names.addAll(unsettled(true));
    }
    List<Object> saves = new ArrayList<>();
    int room = MAX_SENT;
    for (String name : names) {
      Checkpoint known = byName.get(name);
      Map<String, Object> message = known.message(name);
      room -= Json.write(message).getBytes(StandardCharsets.UTF_8).length + 1;
      if (room < 0 || !running.contains(name)) {
        known.makeUrgent();
      }
      if (known.isUrgent()) {
        heartbeat.put("flush", true);
      }
      if (room >= 0) {
        known.sentAt = now;
        saves.add(message);
        heartbeat.put("checkpoints", saves);
      }
    }
  }

  /** Applies the answer to a heartbeat that had checkpoints. */
  void settle(Fields reply) {
    if (!reply.has("saved") && !ignored) {
      Background.warn(Checkpoint.TOO_OLD);
    }
    ignored = !reply.has("saved");
    for (Fields receipt : reply.objects("saved")) {
      Checkpoint known = of(receipt.text("subscription"), receipt.integer("fencing_token"));
      if (known != null) {
        known.settle(receipt);
      }
    }
    if (reply.has("checkpoint_wait_seconds")) {
      notBefore = Time.now() + reply.number("checkpoint_wait_seconds", 0);
      hurried = byName.values().stream().anyMatch(Checkpoint::isUrgent);
    }
  }

  /** Asks for a heartbeat if a flush waits, and returns the next deadline. */
  double advance(double now) {
    if (hurried && now >= notBefore) {
      hurried = false;
      member.heartbeats.hurry();
    }
    return hurried ? notBefore : Time.NEVER;
  }
}
