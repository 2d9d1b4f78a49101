package io.github.coordsvc.spring;

import io.github.coordsvc.client.Handler;
import io.github.coordsvc.client.Share;
import io.github.coordsvc.client.Step;
import io.github.coordsvc.client.Worker;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method the {@link Handler} of subscriptions. It takes a {@link Share} or nothing.
 * With {@link #every}, it is one {@link Step}, and may return the next checkpoint. Otherwise it
 * returns void, and blocks until it is asked to stop.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface Subscription {
  /** Returns the names, as for {@link Worker.Builder#serve}. They may have placeholders. */
  String[] value();

  /** Returns whether the handler is slow to start, as for {@link Worker.Builder#serveStaged}. */
  boolean staged() default false;

  /**
   * Returns the period of a step, such as "30s" or "PT1H". With "0", the next step follows at once.
   * A bare number is seconds. It may have placeholders.
   */
  String every() default "";

  /** The time after which a step is interrupted and counts as failed, such as "5m". */
  String timeout() default "";

  /** Returns the most of these steps that run at a time. With 0, coordsvc.at-once applies. */
  int atOnce() default 0;
}
