package io.github.coordsvc.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

  private static final Pattern ODD_SPACE = Pattern.compile("[\\h\\x{feff}]");

  /** How many members a call has added, given another config, and removed. */
  public record Changes(long added, long changed, long removed) {}

  /** Spare members are still to be removed, and no row resembles them. */
  private record Progress(
      Set<String> had,
      List<String> spare,
      List<Fields> answers,
      Map<String, RuntimeException> invalid) {}

  private final Service service;

  Members(Service service) {
    this.service = service;
  }

  /** Adds a member, or replaces its config: JSON of up to 1 KiB, or null for none. */
  public Changes add(String name, String config) throws InterruptedException {
    return total(List.of(patch(List.of(member(name, config)), List.of())));
  }

  /** Removes members, which stops their handlers. A name that is no member is ignored. */
  public Changes remove(String... names) throws InterruptedException {
    return total(removeAll(Stream.of(names).distinct().toList()));
  }

  /**
   * Makes the members of an open range equal to a table of names and configs.
   *
   * <p>An invalid row, such as one with a config of over 1 KiB, stays as it was. So does a member
   * whose name differs from that row's only in case, or in white space at the ends. The other rows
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
            .orElseThrow(() ->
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
    Set<String> had = names(prefix);
    List<String> gone =
        had.stream().filter(name -> !table.containsKey(name)).filter(unlike(invalid)).toList();
    if (2 * gone.size() > had.size() && !force) {
      throw new IllegalStateException(
          "this would remove "
              + gone.size()
              + " of "
              + had.size()
              + " members; pass force if that is meant");
    }
    List<Fields> answers = new ArrayList<>();
    Predicate<String> isSpare = unlike(table);
    List<String> spare = new ArrayList<>(gone.stream().filter(isSpare).toList());
    for (List<Map<String, Object>> rows : parts(wanted)) {
      putValid(rows, new Progress(had, spare, answers, invalid));
    }
    gone.stream().filter(isSpare.negate().and(unlike(invalid))).forEach(spare::add);
    answers.addAll(removeAll(spare));
    if (!invalid.isEmpty()) {
      throw summary(invalid);
    }
    return total(answers);
  }

  /** Tests that no row has a name, apart from case and white space at the ends. */
  private static Predicate<String> unlike(Map<String, ?> rows) {
    Set<String> folded = rows.keySet().stream().map(Members::fold).collect(Collectors.toSet());
    return name -> !folded.contains(fold(name));
  }

  private static String fold(String name) {
    return ODD_SPACE.matcher(String.valueOf(name)).replaceAll(" ").strip().toLowerCase(Locale.ROOT);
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

  private Set<String> names(String prefix) throws InterruptedException {
    Set<String> names = new LinkedHashSet<>();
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

  /**
   * Halves a refused request until it has found the invalid rows. With each new name it removes a
   * spare one, so a full group has room, and a refused request removes nothing.
   */
  private void putValid(List<Map<String, Object>> rows, Progress progress)
      throws InterruptedException {
    long added =
        rows.stream().filter(row -> !progress.had.contains(row.get("subscription"))).count();
    List<String> replaced = progress.spare.subList(0, (int) Math.min(added, progress.spare.size()));
    try {
      progress.answers.add(patch(rows, List.copyOf(replaced)));
      replaced.clear();
    } catch (RefusedException refused) {
      if (!INVALID.contains(refused.status())) {
        throw refused;
      } else if (rows.size() == 1) {
        progress.invalid.put((String) rows.get(0).get("subscription"), refused);
      } else {
        putValid(rows.subList(0, rows.size() / 2), progress);
        putValid(rows.subList(rows.size() / 2, rows.size()), progress);
      }
    }
  }

  private List<Fields> removeAll(List<String> names) throws InterruptedException {
    List<Fields> answers = new ArrayList<>();
    for (List<String> part : parts(names)) {
      answers.add(patch(List.of(), part));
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

  private Fields patch(List<Map<String, Object>> put, List<String> remove)
      throws InterruptedException {
    String path = service.workloadPath() + "/subscriptions";
    return patiently(Call.of("PATCH", path, Map.of("put", put, "remove", remove)).within(TIMEOUT));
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
