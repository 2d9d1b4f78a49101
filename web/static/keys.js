// Keys: / searches, j and k go from row to row, Enter opens (the row's link has the focus), ? helps. Whoever needs these
// keys for something else, as speech control does, switches them off; the browser remembers that.
(() => {
  "use strict";

  const STORED = "coordsvc-keys";
  const ROWS = "main tbody tr[id], main .list > li[id]";
  const dialog = document.getElementById("keys");
  let off = false;
  let last = ""; // the row that had the focus: an update may have taken it away

  try {
    off = localStorage.getItem(STORED) === "off";
  } catch {
    // Without storage the keys are on, and the choice lasts as long as the document.
  }

  function render() {
    document.getElementById("keys-state").textContent = off ? "They are switched off." : "";
    document.getElementById("toggle-keys").textContent = off ? "Switch on" : "Switch off";
  }

  function toggle() {
    off = !off;
    try {
      localStorage.setItem(STORED, off ? "off" : "on");
    } catch {
      // as above
    }
    render();
  }

  function help() {
    render();
    if (!dialog.open) dialog.showModal();
  }

  function search() {
    const q = document.getElementById("q");
    if (!q) return;
    q.focus();
    q.select();
  }

  function step(by) {
    const rows = [...document.querySelectorAll(ROWS)].filter((r) => r.offsetParent);
    if (rows.length === 0) return;
    const here = (document.activeElement && document.activeElement.closest(ROWS)) || document.getElementById(last);
    const at = rows.indexOf(here);
    const to = at < 0 ? (by > 0 ? 0 : rows.length - 1) : Math.min(Math.max(at + by, 0), rows.length - 1);
    last = rows[to].id;
    const target = rows[to].querySelector("a[href]") || rows[to];
    if (target === rows[to]) target.tabIndex = -1;
    target.focus();
  }

  const actions = new Map([
    ["/", search],
    ["j", () => step(1)],
    ["k", () => step(-1)],
    ["?", help],
  ]);

  const typing = (el) => el && (el.isContentEditable || /^(INPUT|SELECT|TEXTAREA)$/.test(el.tagName));

  document.addEventListener("keydown", (e) => {
    if (off || dialog.open || e.defaultPrevented || e.isComposing || e.ctrlKey || e.metaKey || e.altKey || typing(e.target)) return;
    const act = actions.get(e.key);
    if (!act) return;
    e.preventDefault();
    act();
  });

  document.addEventListener("click", (e) => {
    if (e.target.id === "show-keys") help();
    else if (e.target.id === "toggle-keys") toggle();
  });
})();
