/** Runs methods with {@link io.github.coordsvc.spring.Subscription} in Spring Boot 3 and 4. */
package io.github.coordsvc.spring;
