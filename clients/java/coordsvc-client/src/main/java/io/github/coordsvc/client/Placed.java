package io.github.coordsvc.client;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.function.Predicate;

/** Makes the running handlers follow the list in the service's answers. */
final class Placed implements Work {
  /**
   * The service takes 16 KiB of refusals in a heartbeat. The rest follows when those are answered.
   */
  private static final int MAX_REFUSALS = 16 << 10;

  /** The token is 0 for a subscription that is only to be prepared. config may be null. */
  private record Grant(long token, String config) {}

  private record Failure(long token, String reason) {}

  /** 0 is no limit. grace is negative unless it was set. */
  record Limits(int capacity, int atOnce, double grace) {}

  /** The least time for which the last checkpoints are tried. */
  private static final double LAST_SAVE = 2;

  private final Member member;
  private final Offers offers;
  private final Limits limits;
  private final Slots slots;
  private final Graces graces;
  private final Outbox outbox;

  /** When the handlers must next be compared with the list. */
  private double followAt = Time.LONG_AGO;

  private final ThreadFactory threads;
  private final Readiness readiness;
  private final boolean staged;
  private final Map<String, Share> running = new ConcurrentHashMap<>();

  /** Each stays until the service takes its name off the list. */
  private final Map<String, Failure> failed = new TreeMap<>();

  /** Keeps the configs, which the service leaves out once a subscription runs. */
  private Map<String, Grant> granted = Map.of();

  /** Is granted, or empty after a cut. */
  private Map<String, Grant> listed = Map.of();

  /** The orders of the same list, by subscription. */
  private final Map<String, Fields> stops = new HashMap<>();

  /** The staged handlers that may still load. */
  private final Set<Share> slowStarters = new HashSet<>();

  private double lastEnded = Time.LONG_AGO;
  private volatile boolean stopWhenCutOff;

  /** The drain has reached the point at which all handlers stop. */
  private boolean closing;

  private boolean warnedOfRoom;

  Placed(Member member, Offers offers, Limits limits, ThreadFactory threads, Readiness readiness) {
    this.member = member;
    this.offers = offers;
    this.limits = limits;
    slots = new Slots(limits.atOnce == 0 ? Integer.MAX_VALUE : limits.atOnce);
    outbox = new Outbox(member, running.keySet());
    graces = new Graces(limits.grace, member.departure, outbox);
    this.threads = threads;
    this.readiness = readiness;
    staged = offers.anyStaged();
  }

  /** Returns a view that any thread may read. */
  Collection<Share> shares() {
    return running.values();
  }

  /** Any thread may call it. */
  List<String> namesOf(Predicate<Share> test) {
    return running.values().stream().filter(test).map(Share::subscription).sorted().toList();
  }

  @Override
  public List<String> serving() {
    return namesOf(Share::serves);
  }

  @Override
  public void describe(Map<String, Object> heartbeat) {
    // A handler may get ready meanwhile, so each share is judged once.
    Set<String> serving = new LinkedHashSet<>(serving());
    Map<String, Object> work = new HashMap<>();
    serving.forEach(name -> work.put(name, running.get(name).work()));
    work.values().removeIf(Map.of()::equals);
    heartbeat.put("can_serve", offers.patterns());
    heartbeat.put("follows", outbox.follows);
    heartbeat.put("subscriptions", serving);
    // In pending, a subscription without a token would count as a second owner.
    List<String> pending = new ArrayList<>(outbox.holding());
    pending.addAll(namesOf(s -> s.grantedToken() != 0 && !serving.contains(s.subscription())));
    heartbeat.put("pending", pending);
    heartbeat.put("cannot", refusals());
    heartbeat.put("work", work);
    if (staged) {
      heartbeat.put("prepared", namesOf(Share::isPrepared));
    }
    if (limits.capacity > 0) {
      heartbeat.put("capacity", limits.capacity);
    }
    List<String> unproved = namesOf(s -> s.unproved && serving.contains(s.subscription()));
    if (!unproved.isEmpty()) {
      heartbeat.put("unproved", unproved);
    }
    outbox.describe(heartbeat);
  }

  @Override
  public void settle(Fields reply) {
    outbox.settle(reply);
  }

  private Map<String, String> refusals() {
    Map<String, String> reasons = new TreeMap<>();
    int room = MAX_REFUSALS;
    for (Map.Entry<String, Failure> failure : failed.entrySet()) {
      room -=
          (failure.getKey() + failure.getValue().reason).getBytes(StandardCharsets.UTF_8).length;
      if (room >= 0) {
        reasons.put(failure.getKey(), failure.getValue().reason);
      }
    }
    return reasons;
  }

  @Override
  public void apply(Fields reply) {
    readiness.note(reply.is("version_failing"));
    // Answers may overtake one another.
    if (!reply.has("revision") || reply.integer("revision") < outbox.follows) {
      return;
    }
    outbox.follows = reply.integer("revision");
    if (!reply.has("serve")) { // the list is unchanged
      return;
    }
    stopWhenCutOff = reply.text("when_cut_off").equals("stop");
    Map<String, Grant> grants = new TreeMap<>();
    for (String list : List.of("prepare", "serve")) {
      reply
          .objects(list)
          .forEach(grant -> grants.put(grant.text("subscription"), withConfig(grant)));
    }
    granted = grants;
    listed = grants;
    stops.clear();
    reply.objects("stop").forEach(order -> stops.put(order.text("subscription"), order));
    followAt = Time.LONG_AGO;
    outbox.follow(reply, stops);
    failed
        .entrySet()
        .removeIf(f ->
            !grants.containsKey(f.getKey()) || grants.get(f.getKey()).token != f.getValue().token);
  }

  private Grant withConfig(Fields grant) {
    Grant known = granted.get(grant.text("subscription"));
    long token = grant.integer("fencing_token");
    boolean sameRun = token != 0 && known != null && known.token == token;
    return sameRun && !grant.has("config") ? known : new Grant(token, grant.json("config"));
  }

  /** The next owners start when the last notification arrives, so it waits for the checkpoints. */
  @Override
  public boolean isIdle() {
    return isVacated()
        || running.isEmpty() && Time.now() >= Math.max(lastEnded + LAST_SAVE, graces.savesUntil());
  }

  @Override
  public boolean isVacated() {
    return running.isEmpty() && outbox.holding().isEmpty();
  }

  private double cutOffAt() {
    return stopWhenCutOff ? member.heartbeats.staleAt() : Time.NEVER;
  }

  @Override
  public double advance(double now) {
    if (ownsAny() && now >= cutOffAt()) {
      Background.warn("no heartbeat was answered within the timeout; stopping all subscriptions");
      listed = Map.of();
      stops.clear();
      followAt = now;
    }
    double next = Math.min(closeIfDue(now), outbox.advance(now));
    if (now >= followAt || member.departure.hasBegun()) {
      followAt = follow(now);
    }
    return Math.min(Math.min(next, followAt), ownsAny() ? cutOffAt() : Time.NEVER);
  }

  /** Stops and starts handlers, and returns when the next grace ends. */
  private double follow(double now) {
    double next = Time.NEVER;
    for (Share share : running.values()) {
      if (share.isAsked() || closing || !goesOn(share)) {
        next = Math.min(next, askToStop(share, now));
      }
    }
    if (!member.departure.hasBegun()) {
      listed.keySet().stream()
          .filter(name -> !running.containsKey(name) && !failed.containsKey(name))
          .sorted(Comparator.comparing(name -> listed.get(name).token == 0)) // these can wait
          .forEach(name -> start(name, listed.get(name)));
    }
    return next;
  }

  private void noteChange() {
    followAt = Time.LONG_AGO;
    member.heartbeats.hurry();
  }

  private boolean ownsAny() {
    return !listed.isEmpty() || !stops.isEmpty();
  }

  /** Returns when the handler's grace ends. */
  private double askToStop(Share share, double now) {
    if (share.hasEnded()) {
      return Time.NEVER;
    }
    if (!share.isAsked()) {
      member.heartbeats.hurry();
    }
    Departure departure = member.departure;
    Fields order = stops.getOrDefault(share.subscription(), Fields.of(null));
    Grant grant = listed.get(share.subscription());
    long token = share.grantedToken();
    if (token != 0 && order.integer("fencing_token") == token) {
      return share.askToStop(
          order.text("reason"), departure.intent(), now, graces.deadline(share, order, now));
    } else if (token != 0 && grant != null && grant.token == token) {
      return share.askToStop(
          "drained", departure.intent(), now, graces.deadline(share, Fields.of(null), now));
    }
    return share.askToStop(Stop.LOST, null, now, new Deadline(now, ""));
  }

  /**
   * During a drain, the service takes each name off the list when another worker has room. The rest
   * stops when that wait is over, or when the service cannot be reached.
   */
  private double closeIfDue(double now) {
    Departure departure = member.departure;
    if (!departure.hasBegun() || closing) {
      return Time.NEVER;
    }
    double until = graces.awaitsSuccessorsUntil();
    closing = now >= until || member.heartbeats.areFailing() || departure.announcementFailed();
    boolean unexpected = !listed.isEmpty() && !staged; // a staged successor is loading
    if (now >= departure.since() + 1 && unexpected && !closing && !warnedOfRoom) {
      Background.warn(
          "no other worker has room; serving for at most "
              + (int) Math.ceil(until - now)
              + " s more");
      warnedOfRoom = true;
    }
    return until;
  }

  /** Gives a preparing handler its token, or returns false if the handler must stop. */
  private boolean goesOn(Share share) {
    Grant grant = listed.get(share.subscription());
    if (grant == null || share.grantedToken() != 0) {
      return grant != null && grant.token == share.grantedToken();
    }
    if (!Objects.equals(grant.config, share.config().orElse(null))) {
      return false;
    }
    if (grant.token != 0) {
      share.checkpoint = outbox.of(share.subscription(), grant.token);
      share.grant(grant.token);
      member.heartbeats.hurry();
    }
    return true;
  }

  private void start(String name, Grant grant) {
    Offers.Match offer = offers.match(name);
    if (offer.staged() && limits.atOnce > 0) {
      slowStarters.removeIf(Share::serves);
      if (slowStarters.stream().filter(Share::isLoading).count() >= limits.atOnce) {
        return;
      }
    }
    Share share = new Share(name, grant.token, offer.index(), grant.config);
    if (offer.staged()) {
      slowStarters.add(share);
    }
    share.checkpoint = outbox.of(name, grant.token);
    share.slots = slots;
    share.outbox = outbox;
    share.stage(() -> member.loop.post(this::noteChange));
    running.put(name, share);
    member.heartbeats.hurry();
    Handler handler = offer.staged() ? offer.handler() : atOnce(offer.handler());
    share
        .run(handler, threads, () -> Time.now() < cutOffAt())
        .thenAccept(outcome -> member.loop.post(() -> ended(share, outcome)));
  }

  /**
   * Makes a handler that is not staged serve as soon as its thread runs. A virtual thread may never
   * get a carrier.
   */
  private static Handler atOnce(Handler handler) {
    return share -> {
      share.own();
      share.ready();
      handler.run(share);
    };
  }

  private void ended(Share share, Share.Outcome outcome) {
    String name = share.subscription();
    running.remove(name);
    slowStarters.remove(share);
    lastEnded = Time.now();
    noteChange();
    if (!outcome.wasStopped() && !member.departure.hasBegun()) {
      String reason =
          outcome.failure() == null
              ? "the handler returned before it was stopped"
              : Reason.of(outcome.failure());
      failed.put(name, new Failure(share.grantedToken(), reason));
      Background.warn("the handler of " + name + " failed: " + reason, outcome.failure());
    } else if (outcome.failedWhileStopping()) {
      Background.warn("the handler of " + name + " stopped with an error", outcome.failure());
    }
  }
}
