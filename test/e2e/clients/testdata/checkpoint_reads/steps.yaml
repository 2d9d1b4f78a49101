# Steps that read their checkpoint more than once, in each language whose steps read it from their share.
# Each runs twice, from the checkpoint {"after": 0, "todo": ["a", "b", "c"], "done": []}.
#
#   handled  the rows that the step has passed to handle(from, to)
#   changes  the keys of the checkpoint that differ from the first one afterwards
#   warns    the package logs one warning, because the step reads again after a change
#
# In Java, read(share) is share.checkpoint(Map.class).orElseThrow(). The other helpers are in Steps.java.tmpl.

- name: two reads, and then a change
  handled: 20
  changes: {after: 20}
  python: |
    old, new = share.checkpoint, share.checkpoint
    new["after"] += 10
    handle(old["after"], new["after"])
    return new
  typescript: |
    const old = share.checkpoint, next = share.checkpoint;
    next.after += 10;
    handle(old.after, next.after);
    return next;
  java: |
    Map<String, Object> old = read(share), next = read(share);
    advance(next);
    handle(after(old), after(next));
    return next;

- name: it changes the first of two reads, and saves only if they differ
  changes: {todo: [c], done: [a, b]}
  python: |
    new, old = share.checkpoint, share.checkpoint
    new["done"].append(new["todo"].pop(0))
    return new if new != old else None
  typescript: |
    const next = share.checkpoint, old = share.checkpoint;
    next.done.push(next.todo.shift());
    return next.done.length === old.done.length ? undefined : next;
  java: |
    Map<String, Object> next = read(share), old = read(share);
    list(next, "done").add(list(next, "todo").remove(0));
    return next.equals(old) ? null : next;

- name: two reads after each save, and after 20,000 others
  handled: 40
  changes: {after: 40}
  python: |
    for _ in range(2):
        for _ in range(20_000):
            share.checkpoint
        old, new = share.checkpoint, share.checkpoint
        new["after"] += 10
        handle(old["after"], new["after"])
        share.save(new)
  typescript: |
    for (let batch = 0; batch < 2; batch++) {
      for (let i = 0; i < 20_000; i++) share.checkpoint;
      const old = share.checkpoint, next = share.checkpoint;
      next.after += 10;
      handle(old.after, next.after);
      share.save(next);
    }
  java: |
    for (int batch = 0; batch < 2; batch++) {
      for (int i = 0; i < 20_000; i++) read(share);
      Map<String, Object> old = read(share), next = read(share);
      advance(next);
      handle(after(old), after(next));
      share.save(next);
    }
    return null;

- name: it changes a read, and returns nothing
  changes: {}
  python: |
    share.checkpoint["after"] += 10
  typescript: |
    share.checkpoint.after += 10;
  java: |
    advance(read(share));
    return null;

- name: it changes a read, and returns the next
  changes: {after: 20}
  warns: true
  python: |
    share.checkpoint["after"] += 10
    return share.checkpoint
  typescript: |
    share.checkpoint.after += 10;
    return share.checkpoint;
  java: |
    advance(read(share));
    return read(share);

- name: an assignment reads on both sides
  changes: {after: 20}
  warns: true
  python: |
    share.checkpoint["after"] = share.checkpoint["after"] + 10
    share.save(share.checkpoint)
  typescript: |
    share.checkpoint.after = share.checkpoint.after + 10;
    share.save(share.checkpoint);
  java: |
    read(share).put("after", after(read(share)) + 10);
    share.save(read(share));
    return null;

- name: one statement changes two lists
  changes: {todo: [c], done: [a, b]}
  warns: true
  python: |
    share.checkpoint["done"].append(share.checkpoint["todo"].pop(0))
    return share.checkpoint
  typescript: |
    share.checkpoint.done.push(share.checkpoint.todo.shift());
    return share.checkpoint;
  java: |
    list(read(share), "done").add(list(read(share), "todo").remove(0));
    return read(share);

- name: one statement changes one list twice
  changes: {todo: [c, a, b]}
  warns: true
  python: |
    share.checkpoint["todo"].append(share.checkpoint["todo"].pop(0))
    return share.checkpoint
  typescript: |
    share.checkpoint.todo.push(share.checkpoint.todo.shift());
    return share.checkpoint;
  java: |
    list(read(share), "todo").add(list(read(share), "todo").remove(0));
    return read(share);

- name: two reads change different items and keys
  changes: {after: 20, todo: [x, y, c], done: null}
  warns: true
  python: |
    one, other = share.checkpoint, share.checkpoint
    one["todo"][0], other["todo"][1] = "x", "y"
    one["after"] += 10
    other.pop("done", None)
    return other
  typescript: |
    const one = share.checkpoint, other = share.checkpoint;
    [one.todo[0], other.todo[1]] = ["x", "y"];
    one.after += 10;
    delete other.done;
    return other;
  java: |
    Map<String, Object> one = read(share), other = read(share);
    list(one, "todo").set(0, "x");
    list(other, "todo").set(1, "y");
    advance(one);
    other.remove("done");
    return other;

- name: it keeps two lists while a loop reads
  changes: {todo: [], done: [a, b, c]}
  warns: true
  python: |
    todo, done = share.checkpoint["todo"], share.checkpoint["done"]
    for row in range(100):
        if row > share.checkpoint["after"] + 50 and todo:
            done.append(todo.pop(0))
    return share.checkpoint
  typescript: |
    const todo = share.checkpoint.todo, done = share.checkpoint.done;
    for (let row = 0; row < 100; row++) {
      if (row > share.checkpoint.after + 50 && todo.length > 0) done.push(todo.shift());
    }
    return share.checkpoint;
  java: |
    List<Object> todo = list(read(share), "todo"), done = list(read(share), "done");
    for (int row = 0; row < 100; row++) {
      if (row > after(read(share)) + 50 && !todo.isEmpty()) done.add(todo.remove(0));
    }
    return read(share);

- name: it goes on changing two reads while a loop reads
  changes: {after: 60, todo: [], done: [a, b, c]}
  warns: true
  python: |
    done, state = share.checkpoint["done"], share.checkpoint
    while share.checkpoint["todo"]:
        done.append(state["todo"].pop(0))
        state["after"] += 20
    return state
  typescript: |
    const done = share.checkpoint.done, state = share.checkpoint;
    while (share.checkpoint.todo.length > 0) {
      done.push(state.todo.shift());
      state.after += 20;
    }
    return state;
  java: |
    List<Object> done = list(read(share), "done");
    Map<String, Object> state = read(share);
    while (!list(read(share), "todo").isEmpty()) {
      done.add(list(state, "todo").remove(0));
      state.put("after", after(state) + 20);
    }
    return state;

- name: it goes on changing two reads between its saves
  changes: {after: 60, todo: [], done: [a, b, c]}
  warns: true
  python: |
    done, state = share.checkpoint["done"], share.checkpoint
    while state["todo"]:
        done.append(state["todo"].pop(0))
        state["after"] += 20
        share.save(state)
  typescript: |
    const done = share.checkpoint.done, state = share.checkpoint;
    while (state.todo.length > 0) {
      done.push(state.todo.shift());
      state.after += 20;
      share.save(state);
    }
  java: |
    List<Object> done = list(read(share), "done");
    Map<String, Object> state = read(share);
    while (!list(state, "todo").isEmpty()) {
      done.add(list(state, "todo").remove(0));
      state.put("after", after(state) + 20);
      share.save(state);
    }
    return null;

- name: it changes a list through one read, and returns a shallow copy of another
  changes: {done: [x, x]}
  warns: true
  python: |
    state, done = share.checkpoint, share.checkpoint["done"]
    done.append("x")
    return dict(state)
  typescript: |
    const state = share.checkpoint, done = share.checkpoint.done;
    done.push("x");
    return { ...state };
  java: |
    Map<String, Object> state = read(share);
    list(read(share), "done").add("x");
    return new java.util.HashMap<>(state);

- name: it replaces a list, and puts the former one back
  changes: {after: 20}
  python: |
    before, state = share.checkpoint["done"], share.checkpoint
    state["done"] = ["x"]
    state["after"] += 10
    return {**state, "done": before}
  typescript: |
    const before = share.checkpoint.done, state = share.checkpoint;
    state.done = ["x"];
    state.after += 10;
    return { ...state, done: before };
  java: |
    List<Object> before = list(read(share), "done");
    Map<String, Object> state = read(share);
    state.put("done", List.of("x"));
    advance(state);
    return Map.of("after", after(state), "todo", state.get("todo"), "done", before);

# A step that returns a copy of an earlier read, and expects a changed number in it, looks the same.
- name: it changes a number, and puts the former one back
  changes: {}
  warns: true
  python: |
    before, state = share.checkpoint["after"], share.checkpoint
    state["after"] += 10
    return {**state, "after": before}
  typescript: |
    const before = share.checkpoint.after, state = share.checkpoint;
    state.after += 10;
    return { ...state, after: before };
  java: |
    Object before = read(share).get("after");
    Map<String, Object> state = read(share);
    advance(state);
    Map<String, Object> undone = new java.util.HashMap<>(state);
    undone.put("after", before);
    return undone;

- name: it changes a read, and returns an earlier one
  changes: {after: 20}
  warns: true
  python: |
    state = share.checkpoint
    share.checkpoint["after"] += 10
    return state
  typescript: |
    const state = share.checkpoint;
    share.checkpoint.after += 10;
    return state;
  java: |
    Map<String, Object> state = read(share);
    advance(read(share));
    return state;

- name: it compares a changed read with a later one
  changes: {}
  warns: true
  python: |
    state = share.checkpoint
    state["after"] += 10
    return state if state != share.checkpoint else None
  typescript: |
    const state = share.checkpoint;
    state.after += 10;
    return state.after === share.checkpoint.after ? undefined : state;
  java: |
    Map<String, Object> state = read(share);
    advance(state);
    return state.equals(read(share)) ? null : state;
