package io.github.coordsvc.client;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * The copies of its checkpoint that a step has read since it began, or since it last saved.
 *
 * <p>Some steps read it twice to get an old and a new value, and others change it in place and
 * return another read. To make both right, a read returns a new copy until the step has changed
 * one. From then on, it returns the value with all changes.
 */
final class CheckpointReads {
  /**
   * Each read compares the copies with the saved value, so a step that reads in a loop keeps only
   * its first and last ones.
   */
  private static final int KEPT_AT_EACH_END = 8;

  private static final Object ABSENT = new Object();
  private static final AtomicBoolean WARNED = new AtomicBoolean();

  private final List<Object> changed = new ArrayList<>();
  private List<Object> unchanged = new ArrayList<>();
  private Object saved;

  /** The entries that each copy began with. */
  private final List<Map<?, ?>> asRead = new ArrayList<>();

  /** Has the changes of all copies in changed. */
  private Object merged;

  /** Each copy in changed but the first, as it was when it was last merged. */
  private final List<Object> lastMerged = new ArrayList<>();

  private CheckpointReads beforeSave;

  synchronized Object read(String text) {
    collectChanges();
    if (!changed.isEmpty()) {
      warnOfAmbiguity();
      return merged;
    }
    if (unchanged.isEmpty()) {
      saved = Json.read(text);
    }
    if (unchanged.size() == 2 * KEPT_AT_EACH_END) {
      unchanged.remove(KEPT_AT_EACH_END);
      asRead.remove(KEPT_AT_EACH_END);
    }
    Object copy = Json.read(text);
    unchanged.add(copy);
    asRead.add(new LinkedHashMap<>(copy instanceof Map<?, ?> map ? map : Map.of()));
    return copy;
  }

  /** Returns what the step means by saving a value. One of its copies stands for all changes. */
  synchronized Object toSave(Object value) {
    collectChanges();
    if (!has(value)) {
      if (!changed.isEmpty() && !unchanged.isEmpty() && Objects.equals(saved, value)) {
        warnOfAmbiguity(); // it may be built from a read that the step expects to have the change
      }
      Object whole = withChangedParts(value);
      return beforeSave == null ? whole : beforeSave.toSave(whole);
    }
    if (changed.stream().allMatch(copy -> copy == value)) {
      return value;
    }
    warnOfAmbiguity();
    return merged;
  }

  /** Returns the reads that follow a save. The step may change the saved copy and save it again. */
  synchronized CheckpointReads afterSave(Object value) {
    CheckpointReads following = new CheckpointReads();
    following.beforeSave = has(value) ? this : beforeSave;
    beforeSave = null;
    return following;
  }

  /** Gives a shallow copy of one read the lists and maps that were changed through another. */
  private Object withChangedParts(Object value) {
    if (!(value instanceof Map<?, ?> given && merged instanceof Map<?, ?> parts)) {
      return value;
    }
    Map<Object, Object> whole = new LinkedHashMap<>(given);
    whole.replaceAll(
        (key, part) -> wasRead(key, part) && wasRead(key, parts.get(key)) ? parts.get(key) : part);
    if (whole.equals(given)) {
      return value;
    }
    warnOfAmbiguity();
    return whole;
  }

  private boolean wasRead(Object key, Object part) {
    boolean changeable = part instanceof Map || part instanceof List;
    return changeable && asRead.stream().anyMatch(entries -> entries.get(key) == part);
  }

  private boolean has(Object value) {
    return Stream.concat(unchanged.stream(), changed.stream()).anyMatch(copy -> copy == value);
  }

  private void collectChanges() {
    List<Object> copies = unchanged;
    unchanged = new ArrayList<>();
    for (Object copy : copies) {
      if (Objects.equals(saved, copy)) {
        unchanged.add(copy);
      } else if (changed.isEmpty()) {
        merged = copy;
        changed.add(copy);
      } else {
        lastMerged.add(saved);
        changed.add(copy);
      }
    }
    for (int i = 0; i < lastMerged.size(); i++) {
      Object copy = changed.get(i + 1);
      merged = merge(lastMerged.get(i), merged, copy);
      lastMerged.set(i, snapshot(copy));
    }
  }

  private static Object snapshot(Object value) {
    if (value instanceof Map<?, ?> map) {
      Map<Object, Object> copy = new LinkedHashMap<>();
      map.forEach((key, item) -> copy.put(key, snapshot(item)));
      return copy;
    }
    if (value instanceof List<?> list) {
      return list.stream().map(CheckpointReads::snapshot).toList();
    }
    return value;
  }

  /**
   * Adds the changes from saved to theirs to ours. In a conflict, theirs wins. A step changes two
   * copies if it reads the checkpoint once for each of two lists, and moves an item between them.
   */
  @SuppressWarnings("unchecked")
  private static Object merge(Object saved, Object ours, Object theirs) {
    if (ours == theirs || Objects.equals(saved, theirs)) {
      return ours;
    }
    if (Objects.equals(saved, ours)) {
      return theirs;
    }
    if (saved instanceof Map && ours instanceof Map && theirs instanceof Map) {
      mergeMaps(
          (Map<Object, Object>) saved, (Map<Object, Object>) ours, (Map<Object, Object>) theirs);
      return ours;
    }
    if (saved instanceof List && ours instanceof List && theirs instanceof List) {
      mergeLists((List<Object>) saved, (List<Object>) ours, (List<Object>) theirs);
      return ours;
    }
    return theirs;
  }

  private static void mergeMaps(
      Map<Object, Object> saved, Map<Object, Object> ours, Map<Object, Object> theirs) {
    Set<Object> keys = new LinkedHashSet<>(saved.keySet());
    keys.addAll(theirs.keySet());
    for (Object key : keys) {
      Object value =
          merge(
              saved.getOrDefault(key, ABSENT),
              ours.getOrDefault(key, ABSENT),
              theirs.getOrDefault(key, ABSENT));
      if (value == ABSENT) {
        ours.remove(key);
      } else {
        ours.put(key, value);
      }
    }
  }

  private static void mergeLists(List<Object> saved, List<Object> ours, List<Object> theirs) {
    int size = saved.size();
    if (theirs.size() < size) {
      ours.subList(0, Math.min(size, ours.size())).clear();
      ours.addAll(0, theirs);
      return;
    }
    if (ours.size() >= size) {
      for (int i = 0; i < size; i++) {
        ours.set(i, merge(saved.get(i), ours.get(i), theirs.get(i)));
      }
    }
    ours.addAll(theirs.subList(size, theirs.size()));
  }

  private static void warnOfAmbiguity() {
    if (!WARNED.getAndSet(true)) {
      Background.warn(
          "a step changed its checkpoint through one read and then used another, so it may skip"
              + " or repeat work. To be unambiguous, read before you change, and return the"
              + " changed read, or null to discard the change: var old ="
              + " share.checkpoint(Map.class).get(); var next = share.checkpoint(Map.class).get();"
              + " next.put(\"n\", 1); return next");
    }
  }
}
