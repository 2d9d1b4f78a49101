package io.github.coordsvc.spring;

import io.github.coordsvc.client.Handler;
import io.github.coordsvc.client.Share;
import io.github.coordsvc.client.Step;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ReflectionUtils;

/** Finds the methods with {@link Subscription}. Of a lazy bean, it sees only the declared type. */
final class AnnotatedMethods {
  private AnnotatedMethods() {}

  /** Returns one customizer for each name of each method. */
  static List<WorkerCustomizer> in(ConfigurableListableBeanFactory beans) {
    List<WorkerCustomizer> found = new ArrayList<>();
    for (String bean : beans.getBeanNamesForType(Object.class)) {
      Class<?> type = AutoProxyUtils.determineTargetClass(beans, bean);
      if (type == null
          || ScopedProxyUtils.isScopedTarget(bean)
          || !AnnotationUtils.isCandidateClass(type, Subscription.class)) {
        continue;
      }
      annotated(type)
          .forEach((method, subscription) -> {
            String every = beans.resolveEmbeddedValue(subscription.every()).strip();
            String timeout = beans.resolveEmbeddedValue(subscription.timeout()).strip();
            Handler handler =
                handler(beans.getBean(bean), method, every, timeout, subscription.atOnce());
            for (String given : subscription.value()) {
              String names = beans.resolveEmbeddedValue(given);
              found.add(
                  subscription.staged()
                      ? w -> w.serveStaged(names, handler)
                      : w -> w.serve(names, handler));
            }
          });
    }
    return found;
  }

  private static Map<Method, Subscription> annotated(Class<?> type) {
    MethodIntrospector.MetadataLookup<Subscription> lookup =
        method -> AnnotatedElementUtils.findMergedAnnotation(method, Subscription.class);
    try {
      return MethodIntrospector.selectMethods(type, lookup);
    } catch (IllegalStateException unreadable) {
      return Map.of(); // a library's bean whose methods name a class that is absent
    }
  }

  private static Handler handler(
      Object bean, Method declared, String every, String timeout, int atOnce) {
    Step.Body body = body(bean, declared);
    if (!every.isEmpty()) {
      Step step = Step.of(body).every(DurationStyle.detectAndParse(every, ChronoUnit.SECONDS));
      if (!timeout.isEmpty()) {
        step = step.timeout(DurationStyle.detectAndParse(timeout, ChronoUnit.SECONDS));
      }
      return atOnce == 0 ? step : step.atOnce(atOnce);
    }
    if (declared.getReturnType() != void.class || atOnce != 0 || !timeout.isEmpty()) {
      throw new IllegalStateException(
          "without every, a method with @Subscription returns void, and has no atOnce or timeout: "
              + declared);
    }
    return body::run;
  }

  private static Step.Body body(Object bean, Method declared) {
    List<Class<?>> parameters = List.of(declared.getParameterTypes());
    if (!parameters.isEmpty() && !parameters.equals(List.of(Share.class))) {
      throw new IllegalStateException(
          "a method with @Subscription takes a Share or nothing: " + declared);
    }
    if (AnnotatedElementUtils.hasAnnotation(declared, Async.class)
        || AnnotatedElementUtils.hasAnnotation(AopUtils.getTargetClass(bean), Async.class)) {
      throw new IllegalStateException(
          "a method with @Subscription must block, so remove @Async from it and its class: "
              + declared);
    }
    Method method = AopUtils.selectInvocableMethod(declared, bean.getClass());
    ReflectionUtils.makeAccessible(method);
    return share -> {
      try {
        return method.invoke(bean, parameters.isEmpty() ? new Object[0] : new Object[] {share});
      } catch (InvocationTargetException e) {
        ReflectionUtils.rethrowException(e.getCause());
        return null;
      }
    };
  }
}
