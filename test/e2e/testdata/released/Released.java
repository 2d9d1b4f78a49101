import io.github.coordsvc.client.Coordsvc;
import io.github.coordsvc.client.Share;
import java.time.Duration;

/** Serves the names p0 to p3, or stands in the election e, with the released package. */
class Released {
  public static void main(String[] args) {
    Coordsvc group = Coordsvc.group("default");
    if (args[0].equals("elect")) {
      group.election("e").ttl(Duration.ofSeconds(20)).start(Released::work);
    } else {
      group.worker().serve("p{0..3}", Released::work).start();
    }
  }

  static void work(Share share) throws InterruptedException {
    System.out.print("begin " + share.subscription() + " " + share.token() + "\n");
    share.awaitEnd();
    System.out.print("stop " + share.subscription() + "\n");
  }
}
