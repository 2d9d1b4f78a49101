const search = document.querySelector("[data-md-component=search-query]");

// Browsers start no web worker from a file, and the search runs in one.
if (location.protocol === "file:") {
  search.disabled = true;
  search.placeholder = "Search needs a web server";
  search.title = "Run python3 -m http.server in the site's directory, and open http://localhost:8000";
}

// The search reads a leading hyphen as "without this word", so it would find no flag.
search.addEventListener("input", ({ target }) => {
  const plain = target.value.replace(/(^|\s)-+/g, "$1");
  if (plain !== target.value) target.value = plain;
});
