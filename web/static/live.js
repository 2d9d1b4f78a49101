// Keeps the page current: parts are fetched again with If-None-Match when the stream (stream.js) names their scope; times tick.
//
//   [data-live="scope scope"]  a part, fetched from its data-src when one of its scopes changes
//   time[data-age]             shown as an age
//   time[data-deadline]        shown as what is left, never below 0; with data-overdue as what it is over
//   time[data-clock]           shown as a time of day, in UTC or the browser's zone
//   time[data-recheck]         its part is fetched again once the time has passed
//
// Everything is read from the document at the moment of use, because the page is morphed in place.
(() => {
  "use strict";

  const THROTTLE = 1000; // between two fetches of one part
  const POLL = 10000; // while there is no stream
  const SPOKEN = 10000; // between two summaries for screen readers

  const byId = (id) => document.getElementById(id);
  const page = () => byId("page");
  const paused = () => page().dataset.refresh === "off";

  // ---- the server's clock

  let offset = 0; // server minus browser, ms
  let lastGood = null; // server's clock at the last word from it
  let roundTrip = Infinity;

  const serverNow = () => Date.now() + offset;

  // The sample with the shortest round trip tells the clock best; age out slowly so that a stepped clock is followed.
  function learnClock(ms, trip) {
    if (!(ms > 0)) return;
    roundTrip = roundTrip * 1.05 + 1;
    if (trip <= roundTrip || Math.abs(ms - serverNow()) > 2000) {
      offset = ms - Date.now();
      roundTrip = trip;
    }
    lastGood = serverNow();
  }

  // ---- times

  const pad = (n) => String(n).padStart(2, "0");

  function clock(date) {
    const local = page().dataset.time === "local";
    const [h, m, s] = local
      ? [date.getHours(), date.getMinutes(), date.getSeconds()]
      : [date.getUTCHours(), date.getUTCMinutes(), date.getUTCSeconds()];
    return pad(h) + ":" + pad(m) + ":" + pad(s);
  }

  function day(date) {
    const zone = page().dataset.time === "local" ? {} : { timeZone: "UTC" };
    return date.toLocaleDateString("en-GB", { day: "numeric", month: "short", ...zone });
  }

  function span(seconds) {
    if (seconds < 60) return seconds + " s";
    if (seconds < 3600) return Math.floor(seconds / 60) + " min " + pad(seconds % 60) + " s";
    if (seconds < 172800) return Math.floor(seconds / 3600) + " h " + Math.floor((seconds % 3600) / 60) + " min";
    return Math.floor(seconds / 86400) + " d";
  }

  // An age needs no seconds once it has minutes.
  function aged(seconds) {
    return seconds < 60 || seconds >= 3600 ? span(seconds) : Math.floor(seconds / 60) + " min";
  }

  function put(el, text) {
    if (el.textContent !== text) el.textContent = text;
  }

  function renderTimes() {
    const now = serverNow();
    for (const el of document.querySelectorAll("time[datetime]")) {
      const at = new Date(el.getAttribute("datetime"));
      const t = at.getTime();
      if (Number.isNaN(t)) continue;
      if (el.hasAttribute("data-age")) {
        put(el, aged(Math.max(0, Math.floor((now - t) / 1000))));
      } else if (el.hasAttribute("data-overdue")) {
        put(el, "+" + aged(Math.max(0, Math.floor((now - t) / 1000))));
      } else if (el.hasAttribute("data-deadline")) {
        put(el, span(Math.max(0, Math.ceil((t - now) / 1000))));
      } else if (el.hasAttribute("data-recheck")) {
        if (now > t) schedule(el.closest("[data-live]").id);
      } else if (el.hasAttribute("data-clock")) {
        put(el, day(at) === day(new Date(now)) ? clock(at) : day(at) + " " + clock(at).slice(0, 5));
      }
    }
  }

  // The full moment, for whoever points at a time.
  document.addEventListener("pointerover", (e) => {
    const el = e.target.closest && e.target.closest("time[datetime]");
    if (!el) return;
    const at = new Date(el.getAttribute("datetime"));
    el.title = page().dataset.time === "local" ? at.toString() : at.toUTCString();
  });

  // ---- parts

  const parts = new Map(); // id → {at, wait, timer, busy, dirty, etag, src}
  const changed = new Map(); // scope → when a change in it was last told, "*" for all

  function state(id) {
    if (!parts.has(id)) parts.set(id, { at: 0, wait: THROTTLE, timer: 0, busy: false, dirty: false, etag: "", src: "" });
    return parts.get(id);
  }

  const shows = (el, scope) => scope === "*" || el.dataset.live.split(" ").includes(scope);

  function invalidate(scope) {
    changed.set(scope, Date.now());
    for (const el of document.querySelectorAll("[data-live]")) {
      if (shows(el, scope)) schedule(el.id);
    }
  }

  // A whole page may be older than what its parts showed before, and than what was told while it was on its way.
  function takeIn(asked) {
    for (const el of document.querySelectorAll("[data-live]")) {
      state(el.id).etag = "";
      if ([...changed].some(([scope, at]) => at >= asked && shows(el, scope))) schedule(el.id);
    }
  }

  function schedule(id) {
    const p = state(id);
    if (p.busy) {
      p.dirty = true;
      return;
    }
    if (p.timer) return;
    p.timer = setTimeout(() => {
      p.timer = 0;
      fetchPart(id, p);
    }, Math.max(0, p.at + p.wait - Date.now()));
  }

  // Parts that were due when the tab was hidden: the stream, which resumes where it was, does not name them again.
  const missedParts = new Set();

  async function fetchPart(id, p) {
    const el = byId(id);
    if (!el || paused()) return;
    if (document.hidden) {
      missedParts.add(id);
      return;
    }
    const src = el.dataset.src;
    if (p.src !== src) {
      p.src = src;
      p.etag = "";
    }
    p.busy = true;
    p.at = Date.now();
    try {
      // select "unset": the page's own hx-select is for whole pages.
      await htmx.ajax("GET", src, {
        source: el,
        target: "#" + id,
        swap: "morph:outerHTML",
        select: "unset",
        headers: p.etag ? { "If-None-Match": p.etag } : {},
      });
    } catch {
      // htmx:sendError has told already.
    }
    p.busy = false;
    if (p.dirty) {
      p.dirty = false;
      schedule(id);
    }
  }

  // What somebody types, chooses or ticks is newer than the answer. Idiomorph's own ignoreActiveValue would leave out all that is
  // below the focus, which may be the whole page.
  Idiomorph.defaults.callbacks.beforeAttributeUpdated = (name, el) => {
    const focus = document.activeElement;
    if (name === "value") return el !== focus;
    if (name === "selected") return el.closest("select") !== focus;
    return !(name === "checked" && el.classList.contains("pick"));
  };

  // Fields left empty say nothing in the address.
  document.addEventListener("htmx:configRequest", (e) => {
    e.detail.asked = Date.now();
    const form = e.detail.formData;
    for (const name of [...form.keys()]) {
      if (form.get(name) === "") form.delete(name);
    }
  });

  const isPart = (el) => el && el.dataset && el.dataset.live !== undefined;

  // An answer to an address that the part has left behind is dropped; an error page is shown where a page was asked for.
  document.addEventListener("htmx:beforeSwap", (e) => {
    const { target, xhr, pathInfo } = e.detail;
    if (isPart(target)) {
      if (pathInfo && pathInfo.requestPath !== target.dataset.src) e.detail.shouldSwap = false;
      if (xhr.status === 404) location.reload();
    } else if (target && target.id === "page") {
      e.detail.shouldSwap = xhr.responseText.includes('id="page"');
      e.detail.isError = false;
      showRefusal(e.detail.shouldSwap ? "" : reason(xhr));
    }
  });

  // A replica without a leader, or a proxy, answers without a page. The old page stays then.
  function reason(xhr) {
    try {
      const { title, detail } = JSON.parse(xhr.responseText);
      if (detail || title) return detail || title;
    } catch {
      // It is no problem document.
    }
    return "The server answered " + xhr.status + " without a page. Reload to see whether anything was done.";
  }

  function showRefusal(text) {
    if (!byId("refused")) return; // during an upgrade, the page can come from an older leader
    byId("refused").textContent = text;
    byId("refused").hidden = !text;
  }

  byId("refused")?.addEventListener("click", () => showRefusal(""));

  document.addEventListener("htmx:afterOnLoad", (e) => {
    const { target, xhr, pathInfo } = e.detail;
    if (isPart(target)) {
      const p = state(target.id);
      if (xhr.status === 200 && pathInfo.requestPath === target.dataset.src) p.etag = xhr.getResponseHeader("ETag") || "";
      // What the server could not answer is asked again, less and less often.
      p.wait = xhr.status >= 500 ? Math.min(2 * p.wait, POLL) : THROTTLE;
      if (xhr.status >= 500) {
        unanswered.add(target.id);
        lose(xhr.status === 500 ? "The service failed to render this page" : "No answer from a leader", p.at + offset);
        schedule(target.id);
      } else {
        unanswered.delete(target.id);
      }
    }
    if (xhr.status < 500) heard(Number(xhr.getResponseHeader("X-Server-Now")), 1000);
  });

  document.addEventListener("htmx:sendError", (e) => {
    if (!isPart(e.detail.target)) showRefusal("The service cannot be reached. Reload to see whether anything was done.");
    if (!paused()) lose("Connection lost", serverNow());
  });

  // A morph puts the server's coarse texts in place; they are replaced before anything is painted.
  document.addEventListener("htmx:afterSwap", (e) => {
    if (e.target.id === "page" || (e.detail.target && e.detail.target.id === "page")) {
      unanswered.clear();
      takeIn(e.detail.requestConfig?.asked ?? 0);
      follow(e);
    }
    renderTimes();
    renderTab();
    renderConn();
    revealCopy();
  });

  // A link inside the page has led somewhere else: the mode may have changed, and on a phone the list is further down.
  function follow(e) {
    if (paused()) disconnect();
    else connect();
    const from = e.detail.requestConfig && e.detail.requestConfig.elt;
    if (from && from.classList && from.classList.contains("tile") && matchMedia("(max-width: 860px)").matches) {
      const list = byId("part-peers");
      if (list) list.scrollIntoView();
    }
  }

  // ---- what the tab shows

  let spoken = "";
  let spokenAt = 0;

  function renderTab() {
    const glance = byId("part-glance");
    if (!glance) return;
    if (glance.dataset.title && document.title !== glance.dataset.title) document.title = glance.dataset.title;
    const icon = byId("icon");
    const orphans = Number(glance.dataset.orphans);
    const href = orphans > 0 ? icon.dataset.alert + orphans : icon.dataset.calm;
    if (icon.getAttribute("href") !== href) icon.setAttribute("href", href);
    speak(glance.dataset.summary || "");
  }

  function speak(text) {
    if (!spoken) {
      spoken = text; // what the page said when it was opened is on the page
      return;
    }
    if (text === spoken || Date.now() - spokenAt < SPOKEN) return;
    spoken = text;
    spokenAt = Date.now();
    byId("announce").textContent = text;
  }

  // ---- the connection

  let lost = false;
  // Parts whose last request got a 5xx. A former leader's stream stays open, so its pings prove nothing.
  const unanswered = new Set();

  const CONN = {
    live: "Live",
    poll: "Every 10 s",
    connecting: "Connecting",
    lost: "Disconnected",
    leaderless: "No leader",
    paused: "Paused",
  };

  const stream = new SharedStream(page().dataset.stream, {
    hello({ now, trip, missed }) {
      heard(now, trip);
      renderTimes();
      if (missed) invalidate("*");
    },
    ping({ now }) {
      heard(now, 1000);
    },
    invalidate({ scope }) {
      lastGood = serverNow();
      invalidate(scope);
    },
    // Asking tells at once whether the server is gone or only the stream.
    down(was) {
      if (was) poll();
      renderConn();
    },
  });

  function connState() {
    if (paused()) return "paused";
    if (lost) return "lost";
    if (byId("no-leader")) return "leaderless";
    if (stream.up) return "live";
    return stream.waiting ? "poll" : "connecting";
  }

  function renderConn() {
    const el = byId("conn");
    if (!el) return;
    const s = connState();
    el.dataset.state = s;
    put(el, CONN[s]);
  }

  // The server answered, by whatever way.
  function heard(now, trip) {
    learnClock(now, trip);
    if (lost && ![...unanswered].some(byId)) {
      lost = false;
      byId("lost").hidden = true;
      if (stream.waiting) stream.seek(0); // its own next try may be 20 s away
      invalidate("*");
    }
    renderConn();
  }

  function lose(what, since) {
    if (!lost) {
      lost = true;
      const el = byId("lost");
      const zone = page().dataset.time === "local" ? "" : " UTC";
      el.textContent = what + ", showing data from " + clock(new Date(Math.min(lastGood || since, since))) + zone;
      el.hidden = false;
    }
    renderConn();
  }

  function connect() {
    if (paused() || document.hidden) return;
    stream.start();
    renderConn();
  }

  function disconnect() {
    stream.stop();
    lost = false;
    byId("lost").hidden = true;
    renderConn();
  }

  // Without a stream the parts are fetched anyhow.
  function poll() {
    if (paused() || document.hidden || stream.up) return;
    invalidate("*");
  }

  setInterval(poll, POLL);

  setInterval(() => {
    if (!document.hidden) renderTimes();
  }, 1000);

  // A hidden tab costs the server nothing.
  document.addEventListener("visibilitychange", () => {
    if (document.hidden) stream.stop();
    else if (!paused()) {
      renderTimes();
      connect();
      for (const id of missedParts) schedule(id);
      missedParts.clear();
    }
  });

  // A page that goes into the back/forward cache must not keep a stream; one that comes out needs a new one.
  addEventListener("pagehide", () => stream.stop());
  addEventListener("pageshow", (e) => {
    if (e.persisted) connect();
  });

  // ---- copying

  function revealCopy() {
    for (const b of document.querySelectorAll("button[data-copy][hidden]")) b.hidden = false;
  }

  document.addEventListener("click", async (e) => {
    const b = e.target.closest && e.target.closest("button[data-copy]");
    if (!b) return;
    const source = byId(b.dataset.copy);
    try {
      await navigator.clipboard.writeText(source.textContent);
      b.textContent = "Copied";
    } catch {
      // No clipboard without a secure context: select it, so that one key press copies it.
      getSelection().selectAllChildren(source);
      b.textContent = "Press Ctrl+C";
    }
    setTimeout(() => (b.textContent = "Copy"), 2000);
  });

  // ---- the time zone that this browser chose last

  try {
    const url = new URL(location.href);
    const shownOnce = document.querySelector("#result, .confirm");
    if (localStorage.getItem("coordsvc-time") === "local" && !url.searchParams.has("time") && !shownOnce) {
      url.searchParams.set("time", "local");
      location.replace(url);
    }
    document.addEventListener("click", (e) => {
      const link = e.target.closest?.("#zones a");
      if (link) localStorage.setItem("coordsvc-time", new URL(link.href).searchParams.get("time") || "utc");
    });
  } catch {
    // Without storage the address alone decides.
  }

  // ---- start

  document.documentElement.classList.add("js");
  revealCopy();
  renderTab();
  renderConn();
  if (paused()) {
    // One question for the clock.
    fetch(location.href, { method: "HEAD" })
      .then((r) => learnClock(Number(r.headers.get("X-Server-Now")), 1000))
      .catch(() => {})
      .then(renderTimes);
  } else {
    renderTimes();
    connect();
  }
})();
