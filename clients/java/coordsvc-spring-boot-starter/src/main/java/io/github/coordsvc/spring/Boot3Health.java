package io.github.coordsvc.spring;

import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/** The readiness indicator for Spring Boot 3. Version 4 has moved its types. */
@AutoConfiguration(after = CoordsvcAutoConfiguration.class)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnBean(WorkerLifecycle.class)
final class Boot3Health {
  @Bean
  HealthIndicator coordsvcHealthIndicator(WorkerLifecycle worker) {
    return () ->
        (worker.isReady() ? Health.up() : Health.outOfService())
            .withDetails(worker.details())
            .build();
  }
}
