const search = document.querySelector("[data-md-component=search-query]");

// Browsers start no web worker from a file, so the theme hides its search.
if (location.protocol === "file:") {
  const note = document.createElement("span");
  note.textContent = "To search, run python3 -m http.server in the site's directory";
  note.style.fontSize = "0.6rem";
  search.closest("[data-md-component=search]").after(note);
}

// The search reads a leading hyphen as "without this word", so it would find no flag.
search.addEventListener("input", ({ target }) => {
  const plain = target.value.replace(/(^|\s)-+/g, "$1");
  if (plain !== target.value) target.value = plain;
});
