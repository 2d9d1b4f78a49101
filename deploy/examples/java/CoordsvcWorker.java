import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A worker for named processors: see docs/guides/java.md. Heartbeats have their own thread, so a busy pool cannot delay them. */
final class CoordsvcWorker {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final List<String> servers;
    private final String group, instance, incarnation = UUID.randomUUID().toString(), token;
    private final Processors processors;
    // With HTTP/2, a request that times out would leave its dead connection to the next one.
    private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(1)).build();
    private final ScheduledExecutorService beats = Executors.newSingleThreadScheduledExecutor(r -> {
        Thread t = new Thread(r, "coordsvc");
        t.setDaemon(true); // heartbeats end with the process
        return t;
    });
    private volatile int server;
    private volatile boolean leaving;
    private boolean finished;
    private int failures;

    CoordsvcWorker(List<String> servers, String group, String instance, String token, Processors processors) {
        this.servers = servers;
        this.group = group;
        this.instance = instance;
        this.token = token;
        this.processors = processors;
    }

    void start() {
        beats.execute(this::beat);
        background(this::takeOver);
    }

    /** Announces that this instance leaves, drains, and reports that it has finished. Call it before the framework stops its processors. */
    void leave(Duration window) throws InterruptedException {
        var done = new java.util.concurrent.CountDownLatch(1);
        beats.execute(() -> {
            leaving = true;
            ask("POST", "/v1/shutdowns", who("intent", "graceful", "drain_timeout_seconds", window.toSeconds(),
                    "subscriptions", processors.running(), "in_flight_count", processors.inFlight()));
            done.countDown();
        });
        done.await(5, TimeUnit.SECONDS); // an outage does not delay the stop
        for (String name : new ArrayList<>(processors.running())) {
            processors.stop(name);
            beats.execute(this::report); // its next owner need not wait for the others
        }
        var last = new java.util.concurrent.CountDownLatch(1);
        beats.execute(() -> {
            finished = true;
            ask("POST", "/v1/shutdowns", who("intent", "graceful", "finished", true));
            last.countDown();
        });
        last.await(5, TimeUnit.SECONDS);
        beats.shutdownNow();
    }

    private void beat() {
        double next = report();
        if (!beats.isShutdown()) {
            beats.schedule(this::beat, (long) (next * 1000), TimeUnit.MILLISECONDS);
        }
    }

    /** Sends one heartbeat, follows its answer, and returns the seconds until the next one. */
    private double report() {
        try {
            var running = processors.running();
            JsonNode reply = finished ? null : ask("POST", "/v1/heartbeats", who("subscriptions", running,
                    "pending", leaving ? running : List.of(), "in_flight_count", processors.inFlight()));
            if (reply != null) {
                follow(reply);
                failures = 0;
                return reply.path("next_heartbeat_seconds").asDouble();
            }
        } catch (RuntimeException e) {
            System.getLogger("coordsvc").log(System.Logger.Level.WARNING, "beat", e); // a fault of the host must not end the heartbeats
        }
        return Math.min(3, 0.2 * Math.pow(2, failures++)) * (0.5 + Math.random()); // soon at first, with jitter
    }

    private void follow(JsonNode reply) {
        if (leaving) {
            return;
        }
        var before = Set.copyOf(processors.running());
        for (JsonNode loss : reply.path("lost")) {
            processors.stop(loss.path("subscription").asText()); // another instance has it now
        }
        for (JsonNode claim : reply.path("claims")) {
            String name = claim.path("subscription").asText();
            if (claim.path("ready").asBoolean() && !before.contains(name)) {
                JsonNode current = claim.path("inherited").asBoolean() // its token may be from before a restore
                        ? ask("POST", "/v1/claims", who("subscription", name, "starting", true)) : claim;
                if (current != null && current.path("ready").asBoolean()) {
                    processors.start(name, current.path("fencing_token").asLong());
                }
            }
        }
        for (JsonNode assignment : reply.path("assignments")) {
            for (JsonNode name : assignment.path("subscriptions")) {
                claim(name.asText()); // an assignment is advice; the claim makes sure that no other worker takes it
            }
            ask("POST", "/v1/assignments/" + assignment.path("id").asText() + "/ack", Map.of());
        }
        if (!before.equals(processors.running())) {
            beats.execute(this::report);
        }
    }

    private void takeOver() {
        while (!leaving) {
            JsonNode open = ask("GET", "/v1/orphans?claimable=true&wait=30&group=" + escaped(group), null);
            if (open != null) {
                open.path("items").forEach(orphan -> claim(orphan.path("subscription").asText()));
            }
            pause(open == null ? 1000 : 100);
        }
    }

    /** Claims a processor, and sends a heartbeat when the claim is ready: its answer starts the processor. */
    private void claim(String name) {
        if (leaving || ask("POST", "/v1/claims", who("subscription", name)) == null) { // null: another worker was first
            return;
        }
        background(() -> {
            for (; !leaving; pause(100)) {
                JsonNode list = ask("GET", "/v1/claims?state=active&wait=30&group=" + escaped(group)
                        + "&instance_id=" + escaped(instance) + "&subscription=" + escaped(name), null);
                if (!leaving && (list == null || list.at("/items/0/ready").asBoolean(true))) {
                    beats.execute(this::report);
                    return;
                }
            }
        });
    }

    private static void background(Runnable task) {
        Thread thread = new Thread(task, "coordsvc-wait");
        thread.setDaemon(true);
        thread.start();
    }

    private static void pause(long millis) {
        java.util.concurrent.locks.LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    private Map<String, Object> who(Object... more) {
        Map<String, Object> body = new TreeMap<>(Map.of("group", group, "instance_id", instance));
        for (int i = 0; i < more.length; i += 2) {
            body.put((String) more[i], more[i + 1]);
        }
        if (!body.containsKey("subscription")) {
            body.put("incarnation", incarnation);
        }
        return body;
    }

    /** The answer of the replica that answered last, or of the next one that does; null for a refusal, or if none answers. */
    private JsonNode ask(String method, String path, Object body) {
        for (int i = 0, first = server; i < servers.size(); i++) {
            int at = (first + i) % servers.size();
            try {
                var request = HttpRequest.newBuilder(URI.create(servers.get(at) + path))
                        .timeout(Duration.ofSeconds(path.contains("wait=30") ? 32 : 2))
                        .header("Content-Type", "application/json")
                        .method(method, body == null ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)));
                if (token != null) {
                    request.header("Authorization", "Bearer " + token);
                }
                var answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
                if (answer.statusCode() < 300) {
                    return JSON.readTree(answer.body());
                }
                if (answer.statusCode() < 500 && answer.statusCode() != 429) {
                    return null; // another replica has no other answer
                }
            } catch (java.io.IOException away) {
                // the next one may answer
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return null;
            }
            server = (at + 1) % servers.size();
        }
        return null;
    }

    private static String escaped(String s) {
        return URLEncoder.encode(s, StandardCharsets.UTF_8);
    }
}
