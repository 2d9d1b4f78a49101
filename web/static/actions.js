// Brings a new page, an action's question and what became of it to the reader, and suggests groups. Everything else is
// plain links and forms.
(() => {
  "use strict";

  let shownPath = location.pathname;
  let pagedList = ""; // the id of the list whose other page was asked for
  document.addEventListener("htmx:beforeRequest", (e) => {
    pagedList = e.target.closest(".pager")?.parentElement.id ?? "";
  });

  // The list lies outside #page, so that an update leaves it alone.
  async function suggest({ target: field }) {
    if (field.list?.id !== "group-names") return;
    const typed = field.value;
    try {
      const answer = await fetch(field.list.dataset.names + "?" + new URLSearchParams({ q: typed }));
      const names = await answer.json();
      if (field.value === typed) field.list.replaceChildren(...names.map((name) => new Option("", name)));
    } catch {
      // The field still takes a whole name.
    }
  }
  document.addEventListener("input", suggest);
  document.addEventListener("focusin", suggest);

  // The link or button that led here is gone with its page: focus goes to what has come, and so does the view.
  document.addEventListener("htmx:afterSettle", (e) => {
    if (e.target.id !== "page") return;
    const told = document.querySelector("#result, .confirm .banner");
    const asked = document.querySelector(".confirm");
    const hasMoved = location.pathname !== shownPath;
    shownPath = location.pathname;
    if (!told && !asked) {
      if (pagedList) document.getElementById(pagedList)?.scrollIntoView();
      else if (hasMoved) scrollTo(0, 0);
      return;
    }
    if (document.activeElement === document.body || !document.activeElement) {
      document.getElementById("main").focus({ preventScroll: true });
    }
    if (told) told.scrollIntoView({ block: "center" });
    else scrollTo(0, 0);
  });
})();
