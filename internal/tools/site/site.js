// The search reads a leading hyphen as "without this word", so it would find no flag.
document.querySelector("[data-md-component=search-query]").addEventListener("input", ({ target }) => {
  const plain = target.value.replace(/(^|\s)-+/g, "$1");
  if (plain !== target.value) target.value = plain;
});
