import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The guide's worker as a process that prints what it begins and stops. Arguments: server, id, subscriptions. */
final class Handover implements Processors {
    private final Set<String> running = ConcurrentHashMap.newKeySet();

    @Override public Set<String> running() { return Set.copyOf(running); }

    @Override public int inFlight() { return 0; }

    @Override public void start(String name, long fencingToken) {
        running.add(name);
        System.out.println("begin " + name + " " + System.currentTimeMillis());
    }

    @Override public void stop(String name) {
        System.out.println("stop " + name + " " + System.currentTimeMillis());
        running.remove(name);
    }

    public static void main(String[] args) throws InterruptedException {
        var processors = new Handover();
        processors.running.addAll(List.of(args).subList(2, args.length));
        var worker = new CoordsvcWorker(List.of(args[0]), "default", args[1], null, processors);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                worker.leave(Duration.ofSeconds(30));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }));
        worker.start();
        Thread.currentThread().join();
    }
}
