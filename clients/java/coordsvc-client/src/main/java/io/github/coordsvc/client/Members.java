package io.github.coordsvc.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The subscriptions of a group that come and go at run time. Workers offer them with an open range
 * such as {@code tenant-{..}}.
 *
 * <p>The token needs the scope operator. Each call may throw {@link RefusedException} or {@link
 * UnreachableException}, and may be repeated.
 */
public final class Members {
  /** One replica has this many seconds for one request. */
  private static final double TIMEOUT = 10;

  /** This many names keep a request below the service's limit of 1 MiB. */
  private static final int EDITED_AT_ONCE = 200;

  /** How often one request waits for the rate limit. */
  private static final int MOST_WAITS = 10;

  /** The statuses with which the service refuses a request for one of its rows. */
  private static final List<Integer> INVALID = List.of(400, 413, 422);

  /** How many members a call has added, given another config, and removed. */
  public record Changes(long added, long changed, long removed) {}

  private final Service service;

  Members(Service service) {
    this.service = service;
  }

  /** Adds a member, or replaces its config: JSON of up to 1 KiB, or null for none. */
  public Changes add(String name, String config) throws InterruptedException {
    return total(List.of(patch("put", List.of(member(name, config)))));
  }

  /** Removes members, which stops their handlers. A name that is no member is ignored. */
  public Changes remove(String... names) throws InterruptedException {
    return total(removeAll(Stream.of(names).distinct().toList()));
  }

  /**
   * Makes the members of an open range equal to a table of names and configs.
   *
   * <p>An invalid row, such as one with a config of over 1 KiB, stays as it was. The other rows
   * take effect, and then it throws {@link RefusedException} with the names; {@link
   * IllegalArgumentException} if a config is not JSON, or a name is outside the range. If all names
   * are outside it, nothing changes.
   *
   * @throws IllegalStateException instead of removing more than half of them, because a failed
   *     query often gives an empty table
   */
  public Changes sync(String pattern, Map<String, String> table) throws InterruptedException {
    return sync(pattern, table, false);
  }

  /** Is like {@link #sync(String, Map)}. With force, it may remove any number. */
  public Changes sync(String pattern, Map<String, String> table, boolean force)
      throws InterruptedException {
    String prefix =
        Range.prefixOfOpen(pattern)
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        pattern + " is not an open range such as tenant-{..}"));
    List<Map<String, Object>> wanted = new ArrayList<>();
    Map<String, RuntimeException> invalid = new LinkedHashMap<>();
    for (String name : table.keySet()) {
      if (name == null || !name.startsWith(prefix)) {
        String cause = "the name " + name + " is outside " + pattern;
        invalid.put(name, new IllegalArgumentException(cause));
      }
    }
    if (!table.isEmpty() && invalid.size() == table.size()) { // the pattern is wrong
      throw invalid.values().iterator().next();
    }
    for (Map.Entry<String, String> row : table.entrySet()) {
      if (invalid.containsKey(row.getKey())) {
        continue;
      }
      try {
        wanted.add(member(row.getKey(), row.getValue()));
      } catch (IllegalArgumentException e) {
        invalid.put(row.getKey(), e);
      }
    }
    List<String> had = names(prefix);
    List<String> gone = had.stream().filter(name -> !table.containsKey(name)).toList();
    if (2 * gone.size() > had.size() && !force) {
      throw new IllegalStateException(
          "this would remove "
              + gone.size()
              + " of "
              + had.size()
              + " members; pass force if that is meant");
    }
    List<Fields> answers = new ArrayList<>();
    for (List<Map<String, Object>> rows : parts(wanted)) {
      putValid(rows, answers, invalid);
    }
    // Remove last. So if the service has no room for a new name, the old one keeps running.
    answers.addAll(removeAll(gone));
    if (!invalid.isEmpty()) {
      throw summary(invalid);
    }
    return total(answers);
  }

  private static RuntimeException summary(Map<String, RuntimeException> invalid) {
    String names = "sync has applied all rows but " + String.join(", ", invalid.keySet()) + ": ";
    RuntimeException first = invalid.values().iterator().next();
    return first instanceof RefusedException refused
        ? new RefusedException(refused.status(), refused.type(), names + refused.detail)
        : new IllegalArgumentException(names + first.getMessage());
  }

  private static Map<String, Object> member(String name, String config) {
    Map<String, Object> member = new HashMap<>(Map.of("subscription", name));
    try {
      member.put("config", config == null ? null : Json.read(config));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "the config of " + name + " is not JSON: " + e.getMessage());
    }
    return member;
  }

  private List<String> names(String prefix) throws InterruptedException {
    List<String> names = new ArrayList<>();
    String path = service.workloadPath() + "/members?limit=1000&prefix=" + Call.escape(prefix);
    for (String next = path; next != null; ) {
      Fields page = patiently(Call.get(next).within(TIMEOUT));
      page.objects("items").forEach(member -> names.add(member.text("subscription")));
      next =
          page.has("next_cursor")
              ? path + "&cursor=" + Call.escape(page.text("next_cursor"))
              : null;
    }
    return names;
  }

  /** Halves a refused request until it has found the invalid rows. */
  private void putValid(
      List<Map<String, Object>> rows, List<Fields> answers, Map<String, RuntimeException> invalid)
      throws InterruptedException {
    try {
      answers.add(patch("put", rows));
    } catch (RefusedException refused) {
      if (!INVALID.contains(refused.status())) {
        throw refused;
      } else if (rows.size() == 1) {
        invalid.put((String) rows.get(0).get("subscription"), refused);
      } else {
        putValid(rows.subList(0, rows.size() / 2), answers, invalid);
        putValid(rows.subList(rows.size() / 2, rows.size()), answers, invalid);
      }
    }
  }

  private List<Fields> removeAll(List<String> names) throws InterruptedException {
    List<Fields> answers = new ArrayList<>();
    for (List<String> part : parts(names)) {
      answers.add(patch("remove", part));
    }
    return answers;
  }

  private static Changes total(List<Fields> answers) {
    return new Changes(sum(answers, "added"), sum(answers, "changed"), sum(answers, "removed"));
  }

  private static long sum(List<Fields> answers, String key) {
    return answers.stream().mapToLong(answer -> answer.integer(key)).sum();
  }

  private static <T> List<List<T>> parts(List<T> items) {
    List<List<T>> parts = new ArrayList<>();
    for (int at = 0; at < items.size(); at += EDITED_AT_ONCE) {
      parts.add(items.subList(at, Math.min(at + EDITED_AT_ONCE, items.size())));
    }
    return parts;
  }

  private Fields patch(String key, List<?> items) throws InterruptedException {
    String path = service.workloadPath() + "/subscriptions";
    return patiently(Call.of("PATCH", path, Map.of(key, items)).within(TIMEOUT));
  }

  /**
   * Waits out the rate limit, or a large sync would never end. Other limits ask for longer waits.
   */
  private Fields patiently(Call call) throws InterruptedException {
    for (int waits = 0; ; waits++) {
      try {
        return service.call(call);
      } catch (UnreachableException e) {
        if (e.retryAfter != 1 || waits == MOST_WAITS) {
          throw e;
        }
        TimeUnit.SECONDS.sleep(1);
      }
    }
  }
}
