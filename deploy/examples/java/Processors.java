import java.util.Set;

/** The processors of this instance, by name. */
interface Processors {
    /** Those that run here now, including one whose stop has not returned. */
    Set<String> running();

    /** Starts one. The token is larger than every earlier one of this name: hand it to what you write to. */
    void start(String name, long fencingToken);

    /** Stops one, and returns when its last event is done. */
    void stop(String name);

    /** How many events are under way in all of them. */
    int inFlight();
}
