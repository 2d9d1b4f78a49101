package app;

import io.github.coordsvc.client.Share;
import io.github.coordsvc.spring.Subscription;
import java.io.PrintStream;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;

/** Prints "thread", "begin" and "stop" for each subscription, and "port" with its port once it has started. */
@SpringBootApplication
public class App {
  private static final PrintStream STEPS = System.out;

  public static void main(String[] args) {
    System.setOut(System.err);
    ConfigurableApplicationContext app = SpringApplication.run(App.class, args);
    say("port", app.getEnvironment().getProperty("local.server.port"));
  }

  @Subscription("invoices-{0..5}")
  void project(Share share) {
    say("thread", Thread.currentThread().getClass().getSimpleName());
    say("begin", share.subscription());
    share.awaitEnd();
    say("stop", share.subscription());
  }

  private static void say(String what, String subject) {
    STEPS.println(what + " " + subject + " " + System.currentTimeMillis());
  }
}
