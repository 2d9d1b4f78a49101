import io.github.coordsvc.client.Coordsvc;
import io.github.coordsvc.client.Share;
import io.github.coordsvc.client.Step;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** The Java package's worker under faults. Its arguments are a group, an instance id and a version. */
class Faults {
  public static void main(String[] args) {
    Coordsvc group = Coordsvc.group(args[0]).withInstanceId(args[1]);
    if (args[0].equals("election")) {
      group.election("chief").start(Faults::work);
    } else if (args[0].equals("steps")) {
      group.worker().label("version", args[2]).serve("s-{..}", Step.of(Faults::count).every(Duration.ofSeconds(1))).start();
    } else {
      group.worker().label("version", args[2]).serveStaged("s-{..}", Faults::staged).start();
    }
  }

  static void say(String what, Share share) {
    long micros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    System.out.println(
        what + " " + share.subscription() + " " + share.token() + " " + micros + " " + ProcessHandle.current().pid());
  }

  static Object count(Share share) {
    long last = share.checkpoint(Long.class).orElse(0L);
    long micros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    System.out.println("step " + share.subscription() + " " + share.token() + " " + micros + " " + last);
    return last + 1;
  }

  static void work(Share share) throws InterruptedException {
    say("start", share);
    share.awaitEnd();
    Thread.sleep(200);
    say("stop", share);
  }

  static void staged(Share share) throws InterruptedException {
    Thread.sleep(100);
    share.own();
    share.ready();
    share.load(1);
    work(share);
  }
}
