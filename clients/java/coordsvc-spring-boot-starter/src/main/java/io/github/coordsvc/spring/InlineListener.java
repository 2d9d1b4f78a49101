package io.github.coordsvc.spring;

import java.util.function.Consumer;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.SmartApplicationListener;

/** Listens on the publisher's thread, even if the application sends its events to an executor. */
record InlineListener<E extends ApplicationEvent>(Class<E> type, int order, Consumer<E> action)
    implements SmartApplicationListener {
  @Override
  public boolean supportsEventType(Class<? extends ApplicationEvent> eventType) {
    return type.isAssignableFrom(eventType);
  }

  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  @Override
  public int getOrder() {
    return order;
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    action.accept(type.cast(event));
  }
}
