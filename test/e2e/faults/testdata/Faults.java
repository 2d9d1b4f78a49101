import io.github.coordsvc.client.Coordsvc;
import io.github.coordsvc.client.Share;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/** The Java package's worker under faults. Its arguments are a group, an instance id and a version. */
class Faults {
  public static void main(String[] args) {
    Coordsvc group = Coordsvc.group(args[0]).withInstanceId(args[1]);
    if (args[0].equals("election")) {
      group.election("chief").start(Faults::work);
    } else {
      group.worker().label("version", args[2]).serveStaged("s-{..}", Faults::staged).start();
    }
  }

  static void say(String what, Share share) {
    long micros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    System.out.println(
        what + " " + share.subscription() + " " + share.token() + " " + micros + " " + ProcessHandle.current().pid());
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
