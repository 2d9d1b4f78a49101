package io.github.coordsvc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;

class ReasonTest {
  @Test
  void namesThePlaceInTheHandlersOwnCodeAndShortensOnlyTheMessage() {
    SQLException failure = new SQLException("x".repeat(500));
    failure.setStackTrace(
        new StackTraceElement[] {
          new StackTraceElement("org.postgresql.Driver", "connect", "Driver.java", 1),
          new StackTraceElement("com.shop.db.Orders", "load", "Orders.java", 2),
          new StackTraceElement("com.shop.Main", "handle", "Main.java", 3),
          new StackTraceElement("io.github.coordsvc.client.Share", "run", "Share.java", 4),
          new StackTraceElement("java.lang.Thread", "run", "Thread.java", 5)
        });
    assertEquals(
        "java.sql.SQLException: " + "x".repeat(201) + " (Orders.java:2)", Reason.of(failure));
  }
}
