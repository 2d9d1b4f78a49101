package io.github.coordsvc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTest {
  private static final String SAMPLE =
      "{\"a\":[1,-2.5,9007199254740993,true,null],\"b\":{\"é\":\"\\\"\\\\\"}}";

  @Test
  void writesWhatItRead() {
    assertEquals(SAMPLE, Json.write(Json.read(" " + SAMPLE + "\r\n")));
    assertEquals("\n\t/😀", Json.read("\"\\n\\t\\/\\ud83d\\ude00\""));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "{", "[1,]", "{\"a\"}", "01", "1 2", "\"\\x\"", "\"\\u12\"", "nul", "<html>"})
  void refusesWhatIsNotJson(String text) {
    assertThrows(IllegalArgumentException.class, () -> Json.read(text));
  }

  @Test
  void refusesDeepNesting() {
    assertThrows(IllegalArgumentException.class, () -> Json.read("[".repeat(100_000)));
  }

  @Test
  void damagedTextIsRefusedOrSurvivesRoundTrip() {
    Random random = new Random(1);
    String alphabet = SAMPLE + "eEu+\n\0";
    for (int i = 0; i < 20_000; i++) {
      StringBuilder text = new StringBuilder(SAMPLE);
      for (int edits = random.nextInt(1, 4); edits > 0; edits--) {
        int at = random.nextInt(text.length());
        text.replace(
            at,
            at + random.nextInt(3),
            String.valueOf(alphabet.charAt(random.nextInt(alphabet.length()))));
      }
      Object value;
      try {
        value = Json.read(text.toString());
      } catch (IllegalArgumentException refused) {
        continue;
      }
      assertEquals(value, Json.read(Json.write(value)), text::toString);
    }
  }
}
