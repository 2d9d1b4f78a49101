package io.github.coordsvc.spring;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** The readiness indicator for Spring Boot 4. */
@AutoConfiguration(after = CoordsvcAutoConfiguration.class)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnBean(WorkerLifecycle.class)
final class Boot4Health {
  @Bean
  HealthIndicator coordsvcHealthIndicator(WorkerLifecycle worker) {
    return () ->
        (worker.isReady() ? Health.up() : Health.outOfService())
            .withDetails(worker.details())
            .build();
  }
}
