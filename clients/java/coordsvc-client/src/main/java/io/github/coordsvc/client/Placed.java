package io.github.coordsvc.client;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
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

  private final Member member;
  private final Offers offers;
  private final int capacity;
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

  private long follows;
  private volatile boolean stopWhenCutOff;

  /** The drain has reached the point at which all handlers stop. */
  private boolean closing;

  private boolean warnedOfRoom;

  Placed(Member member, Offers offers, int capacity, ThreadFactory threads, Readiness readiness) {
    this.member = member;
    this.offers = offers;
    this.capacity = capacity;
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
    heartbeat.put("follows", follows);
    heartbeat.put("subscriptions", serving);
    // In pending, a subscription without a token would count as a second owner.
    heartbeat.put(
        "pending", namesOf(s -> s.grantedToken() != 0 && !serving.contains(s.subscription())));
    heartbeat.put("cannot", refusals());
    heartbeat.put("work", work);
    if (staged) {
      heartbeat.put("prepared", namesOf(Share::isPrepared));
    }
    if (capacity > 0) {
      heartbeat.put("capacity", capacity);
    }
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
    if (!reply.has("serve") || reply.integer("revision") < follows) {
      return;
    }
    follows = reply.integer("revision");
    stopWhenCutOff = reply.text("when_cut_off").equals("stop");
    Map<String, Grant> grants = new TreeMap<>();
    for (String list : List.of("prepare", "serve")) {
      reply
          .objects(list)
          .forEach(grant -> grants.put(grant.text("subscription"), withConfig(grant)));
    }
    granted = grants;
    listed = grants;
    failed
        .entrySet()
        .removeIf(
            f ->
                !grants.containsKey(f.getKey())
                    || grants.get(f.getKey()).token != f.getValue().token);
  }

  private Grant withConfig(Fields grant) {
    Grant known = granted.get(grant.text("subscription"));
    long token = grant.integer("fencing_token");
    boolean sameRun = token != 0 && known != null && known.token == token;
    return sameRun && !grant.has("config") ? known : new Grant(token, grant.json("config"));
  }

  @Override
  public boolean isIdle() {
    return running.isEmpty();
  }

  @Override
  public boolean isVacated() {
    return running.isEmpty();
  }

  private double cutOffAt() {
    return stopWhenCutOff ? member.heartbeats.staleAt() : Time.NEVER;
  }

  @Override
  public double advance(double now) {
    if (!listed.isEmpty() && now >= cutOffAt()) {
      Background.warn("no heartbeat was answered within the timeout; stopping all subscriptions");
      listed = Map.of();
    }
    double closeAt = closeIfDue(now);
    for (Share share : running.values()) {
      if (!share.hasEnded() && (closing || !goesOn(share))) {
        share.end();
        member.heartbeats.hurry();
      }
    }
    if (!member.departure.hasBegun()) {
      listed.forEach(this::startIfNew);
    }
    return Math.min(closeAt, listed.isEmpty() ? Time.NEVER : cutOffAt());
  }

  /**
   * During a drain, the service takes each name off the list when another worker has room. The rest
   * stops after half of the drain, or when the service cannot be reached.
   */
  private double closeIfDue(double now) {
    Departure departure = member.departure;
    if (!departure.hasBegun() || closing) {
      return Time.NEVER;
    }
    double half = departure.since() + departure.length / 2;
    closing = now >= half || member.heartbeats.areFailing() || departure.announcementFailed();
    boolean unexpected = !listed.isEmpty() && !staged; // a staged successor is loading
    if (now >= departure.since() + 1 && unexpected && !closing && !warnedOfRoom) {
      Background.warn(
          "no other worker has room; serving for at most "
              + (int) Math.ceil(half - now)
              + " s more");
      warnedOfRoom = true;
    }
    return half;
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
      share.grant(grant.token);
      member.heartbeats.hurry();
    }
    return true;
  }

  private void startIfNew(String name, Grant grant) {
    if (running.containsKey(name) || failed.containsKey(name)) {
      return;
    }
    Offers.Match offer = offers.match(name);
    Share share = new Share(name, grant.token, offer.index(), grant.config);
    share.stage(member::hurry);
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
    member.heartbeats.hurry();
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
