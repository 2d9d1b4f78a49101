// Keeps the page current: it is fetched whole from #page[data-src] when the stream (stream.js) reports a change, and
// morphed in place. Times tick.
//
//   time[data-age]             shown as an age
//   time[data-deadline]        shown as what is left, never below 0
//   time[data-left]            the same in three characters
//   svg[data-until]            a bar that shortens until that time
//   time[data-overdue]         shown as how long it has passed
//   time[data-clock]           shown as a time of day, in UTC or the browser's zone
//
// Everything is read from the document at the moment of use, because the page is morphed in place.
(() => {
  "use strict";

  const THROTTLE = 1000; // between two fetches
  const POLL = 10000; // without a stream, and for what changes with time alone
  const SPOKEN = 10000; // between two summaries for screen readers
  const UNREACHABLE = "The service cannot be reached. Reload to see whether anything was done.";

  const byId = (id) => document.getElementById(id);
  const page = () => byId("page");
  const paused = () => !page().dataset.src;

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

  function brief(seconds) {
    if (seconds < 100) return seconds + "s";
    return seconds < 5970 ? Math.round(seconds / 60) + "m" : Math.round(seconds / 3600) + "h";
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
        put(el, aged(Math.max(0, Math.floor((now - t) / 1000))) + " over");
      } else if (el.hasAttribute("data-deadline")) {
        put(el, span(Math.max(0, Math.ceil((t - now) / 1000))));
      } else if (el.hasAttribute("data-left")) {
        put(el, brief(Math.max(0, Math.ceil((t - now) / 1000))));
      } else if (el.hasAttribute("data-clock")) {
        put(el, day(at) === day(new Date(now)) ? clock(at) : day(at) + " " + clock(at).slice(0, 5));
      }
    }
    for (const bar of document.querySelectorAll("svg[data-until]")) {
      const left = (bar.dataset.until - now) / Math.max(bar.dataset.until - bar.dataset.from, 1);
      bar.lastElementChild.setAttribute("width", (100 * Math.min(Math.max(left, 0), 1)).toFixed(1) + "%");
    }
  }

  // The full moment, for whoever points at a time.
  document.addEventListener("pointerover", (e) => {
    const el = e.target.closest && e.target.closest("time[datetime]");
    if (!el) return;
    const at = new Date(el.getAttribute("datetime"));
    el.title = page().dataset.time === "local" ? at.toString() : at.toUTCString();
  });

  // ---- updates

  let fetchedAt = 0;
  let wait = THROTTLE;
  let timer = 0;
  let busy = false;
  let changedAt = 0; // when a change was last reported
  let etag = "";
  let visits = 0; // counts the pages that links and forms have brought

  function invalidate() {
    changedAt = Date.now();
    if (!busy && !timer) timer = setTimeout(update, Math.max(0, fetchedAt + wait - Date.now()));
  }

  async function update() {
    timer = 0;
    if (paused() || document.hidden) return;
    const visit = visits;
    busy = true;
    fetchedAt = Date.now();
    try {
      const headers = { "X-Live": "1", Accept: "text/html", ...(etag && { "If-None-Match": etag }) };
      const answer = await fetch(page().dataset.src, { headers, cache: "no-store", signal: AbortSignal.timeout(20000) });
      const html = await answer.text();
      if (visit === visits) take(answer, html);
    } catch {
      fail("Connection lost");
    }
    busy = false;
    if (changedAt >= fetchedAt) invalidate();
  }

  function take(answer, html) {
    if (answer.status >= 500) return fail(answer.status === 500 ? "The service failed to render this page" : "No answer from a leader");
    if (answer.status === 429) return fail("The rate limit is reached");
    wait = THROTTLE;
    unanswered = false;
    heard(Number(answer.headers.get("X-Server-Now")), 1000);
    if (answer.status === 304) return;
    const next = new DOMParser().parseFromString(html, "text/html");
    // The session has ended, or another version answers: this script may not fit its pages.
    const script = (doc) => doc.querySelector('script[src*="/live.js"]')?.getAttribute("src");
    if (answer.status === 401 || answer.status === 403 || (script(next) && script(next) !== script(document))) return location.reload();
    if (!script(next)) return fail("The server answered " + answer.status + " without a page");
    etag = answer.headers.get("ETag") || "";
    // An update is the same for many readers, so it lacks what is this reader's own.
    if (byId("result")) next.getElementById("headline")?.after(byId("result").cloneNode(true));
    if (byId("account")) next.querySelector(".foot .controls").append(byId("account").cloneNode(true));
    document.title = next.title;
    Idiomorph.morph(page(), next.getElementById("page"));
    htmx.process(page());
    render();
  }

  // It is tried again, less and less often.
  function fail(what) {
    unanswered = true;
    wait = Math.min(2 * wait, POLL);
    changedAt = Date.now();
    if (!paused()) lose(what, fetchedAt + offset);
  }

  // What somebody types, chooses or ticks is newer than the answer. Idiomorph's own ignoreActiveValue would leave out all that is
  // below the focus, which may be the whole page.
  Idiomorph.defaults.callbacks.beforeAttributeUpdated = (name, el) => {
    const focus = document.activeElement;
    if (name === "title" && el.tagName === "TIME") return false;
    if (name === "value") return el !== focus;
    if (name === "selected") return el.closest("select") !== focus;
    return !(name === "checked" && el.classList.contains("pick"));
  };

  // Idiomorph compares each node with all its later siblings, and a row has up to 5,000 squares. They hold no state,
  // so a row that has changed gets new ones.
  Idiomorph.defaults.callbacks.beforeNodeMorphed = (shown, next) => {
    if (!shown.matches?.(".squares") || !next.matches(".squares")) return true;
    if (!shown.isEqualNode(next)) shown.replaceChildren(...next.childNodes);
    return false;
  };

  // Empty fields stay out of the address. An action's form sends them, because clearing a field is a change.
  document.addEventListener("htmx:configRequest", (e) => {
    e.detail.asked = Date.now();
    if (e.detail.verb !== "get") return;
    const form = e.detail.formData;
    for (const name of [...form.keys()]) {
      if (form.get(name) === "") form.delete(name);
    }
  });

  // An error page is shown where a page was asked for.
  document.addEventListener("htmx:beforeSwap", (e) => {
    const { xhr } = e.detail;
    e.detail.shouldSwap = xhr.responseText.includes('id="page"');
    e.detail.isError = false;
    showRefusal(e.detail.shouldSwap ? "" : reason(xhr));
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
    byId("refused").textContent = text;
    byId("refused").hidden = !text;
  }

  byId("refused").addEventListener("click", () => showRefusal(""));

  document.addEventListener("htmx:sendError", () => {
    showRefusal(UNREACHABLE);
    if (!paused()) lose("Connection lost", serverNow());
  });

  document.addEventListener("htmx:afterSwap", (e) => {
    const { xhr, requestConfig } = e.detail;
    visits++;
    etag = "";
    unanswered = false;
    if (xhr.status < 500) heard(Number(xhr.getResponseHeader("X-Server-Now")), 1000);
    if (changedAt >= (requestConfig?.asked ?? 0)) invalidate(); // the page may be older than that change
    follow(e);
    render();
  });

  // A morph puts the server's coarse times in place; they are replaced before anything is painted.
  function render() {
    renderTimes();
    renderTab();
    renderConn();
  }

  // A link inside the page has led somewhere else: the mode may have changed, and a tile's list may be further down.
  function follow(e) {
    if (paused()) disconnect();
    else connect();
    const from = e.detail.requestConfig && e.detail.requestConfig.elt;
    if (from && from.classList && from.classList.contains("tile")) {
      const list = byId("part-peers");
      if (list && list.getBoundingClientRect().top > innerHeight * 0.75) list.scrollIntoView();
    }
  }

  // ---- what the tab shows

  let spoken = "";
  let spokenAt = 0;
  let speakLater = 0;

  function renderTab() {
    const icon = byId("icon");
    if (icon.getAttribute("href") !== page().dataset.icon) icon.setAttribute("href", page().dataset.icon);
    // Without its times, or it would be read out again and again.
    const summary = byId("summary")?.cloneNode(true);
    for (const time of summary?.querySelectorAll("time") ?? []) time.remove();
    if (summary) speak(summary.textContent, byId("summary").textContent);
  }

  function speak(text, inFull) {
    if (!spoken) {
      spoken = text; // what the page said when it was opened is on the page
      return;
    }
    if (text === spoken) return;
    const wait = spokenAt + SPOKEN - Date.now();
    if (wait > 0) {
      clearTimeout(speakLater);
      speakLater = setTimeout(renderTab, wait); // the page may not change again
      return;
    }
    spoken = text;
    spokenAt = Date.now();
    byId("announce").textContent = inFull;
  }

  // ---- the connection

  let lost = false;
  // The last update failed. A former leader's stream stays open, so its pings prove nothing.
  let unanswered = false;

  const CONN = {
    live: "Live",
    poll: "Every 10 s",
    connecting: "Connecting",
    lost: "Disconnected",
    leaderless: "No leader",
    paused: "Frozen",
  };

  const stream = new SharedStream(page().dataset.stream, {
    hello({ now, trip, missed }) {
      heard(now, trip);
      renderTimes();
      if (missed) invalidate();
    },
    ping({ now }) {
      heard(now, 1000);
    },
    invalidate() {
      lastGood = serverNow();
      invalidate();
    },
    // Asking tells at once whether the server is gone or only the stream.
    down(was) {
      if (was) invalidate();
      renderConn();
    },
  });

  function connState() {
    if (paused()) return "paused";
    if (lost) return "lost";
    if (document.querySelector(".no-leader")) return "leaderless";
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
    if (lost && !unanswered) {
      lost = false;
      byId("lost").hidden = true;
      if (byId("refused").textContent === UNREACHABLE) showRefusal("");
      if (stream.waiting) stream.seek(0); // its own next try may be 20 s away
      invalidate();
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
      document.title = "Out of date · " + document.title;
      etag = ""; // the next answer brings the title back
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

  setInterval(invalidate, POLL);

  setInterval(() => {
    if (!document.hidden) renderTimes();
  }, 1000);

  // A hidden tab costs the server nothing.
  document.addEventListener("visibilitychange", () => {
    if (document.hidden) stream.stop();
    else if (!paused()) {
      renderTimes();
      connect();
      invalidate();
    }
  });

  // A page that goes into the back/forward cache must not keep a stream; one that comes out needs a new one.
  addEventListener("pagehide", () => stream.stop());
  addEventListener("pageshow", (e) => {
    if (e.persisted) connect();
  });

  // ---- copying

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
  renderTab();
  renderConn();
  if (paused() && document.querySelector("time") && !byId("secret")) {
    // One question for the clock.
    fetch(location.href, { method: "HEAD" })
      .then((r) => learnClock(Number(r.headers.get("X-Server-Now")), 1000))
      .catch(() => {})
      .then(renderTimes);
  } else if (!paused()) {
    renderTimes();
    connect();
  }
})();
