import io.github.coordsvc.client.Coordsvc;
import io.github.coordsvc.client.Step;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;

/** As main.go, for the Java package. */
class Steps {
  public static void main(String[] args) {
    Step step = Step.of(share -> {
      System.out.println("step " + share.subscription() + " " + System.currentTimeMillis() / 1000.0);
      byte[] value = new byte[Integer.parseInt(args[1]) / 2 - 1];
      ThreadLocalRandom.current().nextBytes(value);
      return HexFormat.of().formatHex(value);
    });
    Coordsvc.group("g").worker().serve("t-{..}", step.every(Duration.ofSeconds(Long.parseLong(args[0])))).start();
  }
}
