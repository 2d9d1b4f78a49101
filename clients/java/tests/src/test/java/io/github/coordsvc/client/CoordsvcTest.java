package io.github.coordsvc.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CoordsvcTest {
  private final Coordsvc group = Coordsvc.group("g");

  @Test
  void membersShareTheirConnections() {
    assertSame(group.members(), group.members());
  }

  @Test
  void passwordInUrlIsRefusedAndNotRepeated() {
    Exception refusal =
        assertThrows(
            IllegalArgumentException.class,
            group.withServers("http://a:canary@127.0.0.1")::members);
    assertFalse(refusal.getMessage().contains("canary"));
  }

  @Test
  void caFileMayHaveByteOrderMark(@TempDir Path dir) throws Exception {
    Path file = dir.resolve("ca.pem");
    String create = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=ca -keyout key -out ca.pem";
    new ProcessBuilder(create.split(" ")).directory(dir.toFile()).start().waitFor();
    Files.writeString(file, "\uFEFF" + Files.readString(file).replace("\n", "\r\n"));
    assertDoesNotThrow(group.withCaFile(file)::members);
    Files.writeString(file, "");
    assertThrows(IllegalArgumentException.class, group.withCaFile(file)::members);
  }

  @Test
  void waitThatTimesOutLeavesNothingBehind() {
    CompletableFuture<Void> never = new CompletableFuture<>();
    for (int i = 0; i < 100; i++) {
      Time.awaitAny(0.001, never);
    }
    assertTrue(never.getNumberOfDependents() < 10);
  }

  @Test
  void shardsAgreeWithTheOtherPackages() throws IOException {
    List<?> vectors =
        (List<?>) Json.read(Files.readString(Path.of("../../../client/testdata/shards.json")));
    assertFalse(vectors.isEmpty());
    for (Object vector : vectors) {
      Fields v = Fields.of(vector);
      assertEquals(v.text("shard"), Coordsvc.shardOf(v.text("key"), v.text("pattern")));
    }
    assertThrows(IllegalArgumentException.class, () -> Coordsvc.shardOf("k", "shard-{..}"));
  }
}
