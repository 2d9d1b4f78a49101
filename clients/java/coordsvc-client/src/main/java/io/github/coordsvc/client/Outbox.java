package io.github.coordsvc.client;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends the checkpoints of a worker's grants, until the service has answered them. Only the {@link
 * Loop} calls it.
 */
final class Outbox {
  /** The least time between two requests with results. So many leave together. */
  static final double GATHERED = 1;

  /** The same for a flush or a stop. */
  static final double AT_ONCE = 0.02;

  /** For an ordinary success. It is GATHERED, unless the service asks a busy worker for more. */
  static final double ROUTINE = 3;

  /** How long heartbeats carry all checkpoints after a call for results has failed. */
  private static final double CALL_PAUSE = 10;

  /** When a call also takes a plain save. On a slow store, calls leave no turn for heartbeats. */
  private static final double OVERLOOKED_AFTER = 5;

  /** How much of a request its checkpoints may take. The rest follows at once. */
  private static final int MAX_SENT = 256 << 10;

  private final Member member;
  private final Set<String> running;
  private final Map<String, Checkpoint> byName = new HashMap<>();

  /** The last values of grants that ended without a stop order. A restored store may lack them. */
  private final Map<String, Map<String, Object>> lost = new HashMap<>();

  /** The names that may be unsettled, so that a save need not look at all. */
  private final Set<String> changed = ConcurrentHashMap.newKeySet();

  /** The revision of the worker's list. */
  long follows;

  final FirstSteps firsts = new FirstSteps();

  double receiptAt = Double.NEGATIVE_INFINITY;

  /**
   * The next request leaves pace after sentAt, but not before notBefore, which the service sets.
   */
  private volatile double pace = Time.NEVER;

  private double sentAt = -GATHERED;
  private double notBefore = Time.LONG_AGO;
  private double gatherUntil = Time.LONG_AGO;
  private boolean calling;
  private double failedAt = Time.NEVER;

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
  void follow(Fields reply, Map<String, Fields> stops) {
    List<Fields> grants = reply.objects("serve");
    Map<String, Fields> listed = new HashMap<>();
    grants.forEach(grant -> listed.put(grant.text("subscription"), grant));
    byName.forEach((name, known) -> noteEnd(name, known, listed.get(name), stops.get(name)));
    Set<String> needed = new HashSet<>(listed.keySet());
    needed.addAll(running);
    needed.addAll(holding());
    byName.keySet().retainAll(needed);
    grants.forEach(this::adopt);
  }

  private void noteEnd(String name, Checkpoint known, Fields grant, Fields order) {
    if (known.unlisted || isAbout(grant, known)) {
      return;
    }
    known.unlist();
    String json = known.text();
    if (!isAbout(order, known) && !json.equals("null")) {
      lost.put(
          name,
          Map.of("subscription", name, "fencing_token", known.token, "sequence", 0, "json", json));
    }
  }

  private static boolean isAbout(Fields entry, Checkpoint known) {
    return entry != null && entry.integer("fencing_token") == known.token;
  }

  private void adopt(Fields grant) {
    String name = grant.text("subscription");
    long token = grant.integer("fencing_token");
    Checkpoint known = of(name, token);
    // Under a known token, this process has the newest value itself.
    if (grant.has("checkpoint") && known == null) {
      Fields given = Fields.of(grant.all().get("checkpoint"));
      String text = given.has("json") ? given.text("json") : "null";
      double steppedAt = Time.now() - given.number("step_age_seconds", Time.NEVER);
      known = new Checkpoint(token, text, steppedAt, wanted -> hurry(name, wanted));
      known.step.inherit(Fields.of(given.all().get("step")));
      Checkpoint own = of(name, given.integer("continues"));
      if (own != null && !own.text().equals(text)) {
        known.goOnFrom(own);
      }
      if (known.text().equals(lost.getOrDefault(name, Map.of()).get("json"))) {
        lost.remove(name);
      }
      byName.put(name, known);
    }
    if (known != null) {
      known.step.askForExtra(grant.integer("extra_step"));
    }
  }

  /** Any thread may call it, after a change. The pace is NEVER unless that is urgent. */
  private void hurry(String name, double wanted) {
    changed.add(name);
    if (wanted < pace) {
      member.loop.post(() -> pace = Math.min(pace, wanted));
    }
  }

  private List<String> unsettled(boolean runs) {
    List<String> names = new ArrayList<>(changed);
    names.forEach(changed::remove); // before the look, because a handler may save meanwhile
    names.removeIf(name -> !byName.containsKey(name) || !byName.get(name).isUnsettled());
    changed.addAll(names);
    return names.stream()
        .filter(name -> running.contains(name) == runs)
        .sorted(Comparator.comparingDouble(name -> byName.get(name).sentAt))
        .toList();
  }

  /** Returns the stopped subscriptions whose next owners must wait for their last checkpoints. */
  List<String> holding() {
    return unsettled(false);
  }

  private boolean isUrgent(String name) {
    return byName.get(name).isUrgent();
  }

  private List<String> urgent() {
    return unsettled(true).stream().filter(this::isUrgent).toList();
  }

  private boolean usesCall() {
    return failedAt == Time.NEVER;
  }

  /** Adds the checkpoints of stopped handlers, and those that no call for results will take. */
  void describe(Map<String, Object> heartbeat) {
    List<String> names = new ArrayList<>(holding());
    names.forEach(name -> byName.get(name).makeUrgent());
    if (Time.now() >= notBefore) {
      unsettled(true).stream().filter(name -> !usesCall() || !isUrgent(name)).forEach(names::add);
    }
    if (!names.isEmpty() || !lost.isEmpty()) {
      heartbeat.put("checkpoints", pack(names));
      heartbeat.put("flush", names.stream().anyMatch(this::isUrgent));
    }
  }

  /** Returns the saves that fit into one request, and makes the others urgent. */
  private List<Object> pack(List<String> names) {
    List<Object> saves = new ArrayList<>();
    int room = MAX_SENT;
    for (String name : names) {
      Checkpoint known = byName.get(name);
      Map<String, Object> message = known.message(name);
      room -= bytesOf(message);
      if (room < 0) {
        known.makeUrgent();
      } else {
        known.sentAt = Time.now();
        saves.add(message);
      }
    }
    for (Map<String, Object> message : lost.values()) {
      room -= bytesOf(message);
      if (room < 0) {
        break;
      }
      saves.add(message);
    }
    return saves;
  }

  private static int bytesOf(Map<String, Object> message) {
    return Json.write(message).getBytes(StandardCharsets.UTF_8).length + 1;
  }

  /** Applies the answer to a request that had checkpoints. */
  void settle(Fields reply) {
    for (Fields receipt : reply.objects("saved")) {
      receiptAt = Time.now();
      Checkpoint known = of(receipt.text("subscription"), receipt.integer("fencing_token"));
      if (receipt.integer("sequence") == 0) {
        lost.remove(receipt.text("subscription"));
      } else if (known != null) {
        known.settle(receipt);
      }
    }
    planNext(reply.number("checkpoint_wait_seconds", 0));
  }

  private void planNext(double wait) {
    if (Time.now() >= failedAt + CALL_PAUSE) {
      failedAt = Time.NEVER;
    }
    if (wait > 0) {
      notBefore = Time.now() + wait;
    }
    // Without a newer request to send, those that are left did not fit, or were not stored.
    if (pace == Time.NEVER && !calling && (wait > 0 || usesCall()) && !urgent().isEmpty()) {
      pace = AT_ONCE;
    }
  }

  /** Sends the urgent checkpoints if that is due, and returns the next deadline. */
  double advance(double now) {
    if (calling || pace == Time.NEVER) {
      return Time.NEVER;
    }
    double due = Math.max(sentAt + Math.min(pace, GATHERED), notBefore);
    if (pace == ROUTINE) {
      due = Math.max(due, gatherUntil);
    }
    if (now < due) {
      return due;
    }
    pace = Time.NEVER;
    List<String> names = urgent();
    if (!names.isEmpty()) {
      sentAt = now;
      send(names);
    }
    return Time.NEVER;
  }

  private void send(List<String> names) {
    if (!usesCall()) {
      member.heartbeats.hurry();
      return;
    }
    Map<String, Object> body = member.message();
    body.remove("incarnation");
    body.put("follows", follows);
    List<String> all = new ArrayList<>(names);
    unsettled(true).stream()
        .filter(name -> !isUrgent(name) && Time.now() > byName.get(name).sentAt + OVERLOOKED_AFTER)
        .forEach(all::add);
    body.put("checkpoints", pack(all));
    member.loop.onAnswer(
        member.service.submit(Call.post("/v1/results", body)), this::answered, failure -> failed());
    calling = true;
  }

  private void answered(Fields reply) {
    calling = false;
    gatherUntil = Time.now() + Math.min(reply.number("gather_seconds", 0), ROUTINE);
    int before = holding().size();
    settle(reply);
    if (holding().size() < before) { // its handler has stopped meanwhile, and the next owner waits
      member.heartbeats.hurry();
    }
  }

  private void failed() {
    calling = false;
    failedAt = Time.now();
    pace = AT_ONCE;
  }
}
