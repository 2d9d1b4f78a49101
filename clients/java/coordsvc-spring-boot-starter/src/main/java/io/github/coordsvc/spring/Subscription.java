package io.github.coordsvc.spring;

import io.github.coordsvc.client.Handler;
import io.github.coordsvc.client.Share;
import io.github.coordsvc.client.Worker;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method the {@link Handler} of subscriptions. It takes a {@link Share} or nothing,
 * returns void, and blocks until it is interrupted.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
public @interface Subscription {
  /** Returns the names, as for {@link Worker.Builder#serve}. They may have placeholders. */
  String[] value();

  /** Returns whether the handler is slow to start, as for {@link Worker.Builder#serveStaged}. */
  boolean staged() default false;
}
