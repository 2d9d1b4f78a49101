package io.github.coordsvc.client;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** One process as the service sees it. It joins its work, its heartbeats and its departure. */
final class Member {
  /** How many workers of each group this process has started under the default id. */
  private static final Map<String, Integer> STARTED = new ConcurrentHashMap<>();

  private static final UUID PROCESS = UUID.randomUUID();
  private static final Map<String, Integer> INCARNATIONS = new ConcurrentHashMap<>();

  final Service service;
  final Loop loop = new Loop(this::step);
  final Heartbeats heartbeats;
  final Lifeline lifeline;
  final Departure departure;
  final Executor callbacks = Background.callbacks();

  /** Is done when the first heartbeat was answered, or has failed twice. */
  final CompletableFuture<Void> first = new CompletableFuture<>();

  final CompletableFuture<Void> left = new CompletableFuture<>();

  /** Is null if the user has chosen the id. */
  final String defaultId;

  volatile String instanceId;
  Work work;

  /** Is 0 unless the process is a run of a job. */
  double nextRunWithin;

  private final String incarnation;

  Member(Coordsvc settings, Map<String, String> labels, Duration drain) {
    service = new Service(settings);
    incarnation = nextIncarnation(settings.group);
    instanceId = settings.instanceIdOrDefault();
    if (settings.instanceId == null) {
      int n = STARTED.merge(settings.group, 1, Integer::sum);
      instanceId += n == 1 ? "" : "-" + n;
    }
    defaultId = settings.instanceId == null ? instanceId : null;
    heartbeats = new Heartbeats(this, Map.copyOf(labels));
    lifeline = new Lifeline(service);
    departure = new Departure(this, Time.seconds(drain));
  }

  /**
   * Is new within a group, and shared with this process's workers in other groups. So the service
   * takes their broken connections for one crash.
   */
  private static String nextIncarnation(String group) {
    return PROCESS + "-" + INCARNATIONS.merge(group, 1, Integer::sum);
  }

  /** Waits for the first heartbeat, and throws its refusal. */
  void start(Work work) {
    begin(work);
    Background.resultOf(first);
  }

  void begin(Work work) {
    this.work = work;
    loop.start();
  }

  boolean isJob() {
    return nextRunWithin > 0;
  }

  /** Adds to a job's message when its next run is due. */
  void addPeriod(Map<String, Object> message) {
    if (isJob()) {
      message.put("next_run_within_seconds", nextRunWithin);
    }
  }

  private double step(double now) {
    double nextOfWork = work.advance(now);
    double nextNotice = departure.advance(now);
    double nextHeartbeat =
        departure.isFinished()
            ? Time.NEVER
            : heartbeats.advance(now); // or the next owner would wait
    return Math.min(nextOfWork, Math.min(nextNotice, nextHeartbeat));
  }

  /** Returns a new message with the keys that name this process. */
  Map<String, Object> message() {
    Map<String, Object> message = new LinkedHashMap<>();
    message.put("instance_id", instanceId);
    message.put("group", service.settings.group);
    message.put("incarnation", incarnation);
    return message;
  }

  /** Has a change reported soon. Any thread may call it. */
  void hurry() {
    loop.post(heartbeats::hurry);
  }

  void end() {
    loop.stop();
    lifeline.close();
    first.complete(null);
    left.complete(null);
  }
}
