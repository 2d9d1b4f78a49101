package io.github.coordsvc.spring;

import java.util.List;
import java.util.Map;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Turns Actuator's probes on if the readiness group names this starter's indicator. Outside
 * Kubernetes, Spring Boot 3 would refuse to start, because readinessState would not exist.
 */
final class ReadinessProbe
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  private static final String HEALTH = "management.endpoint.health.";

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    ConfigurableEnvironment environment = context.getEnvironment();
    List<String> included =
        Binder.get(environment)
            .bind(HEALTH + "group.readiness.include", Bindable.listOf(String.class))
            .orElse(List.of());
    if (included.containsAll(List.of("readinessState", "coordsvc"))) {
      Map<String, Object> defaults = Map.of(HEALTH + "probes.enabled", true);
      environment.getPropertySources().addLast(new MapPropertySource("coordsvc", defaults));
    }
  }
}
