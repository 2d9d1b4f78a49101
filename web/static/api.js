// Starts Swagger UI on /docs. A token that the reader types stays in this page's memory.
(() => {
  "use strict";

  const byId = (id) => document.getElementById(id);
  const operationsOf = (spec) => Object.values(spec.paths).flatMap((item) => Object.values(item).filter((op) => op.operationId));

  // The viewer sends each parameter's example or default. An optional one is a filter or a cursor, which finds nothing.
  function describeExamples(spec) {
    const own = operationsOf(spec).flatMap((op) => op.parameters ?? []);
    for (const p of [...own, ...Object.values(spec.components.parameters)]) {
      if (p.required || !p.schema) continue;
      if (p.example !== undefined) p.description += ` For example \`${p.example}\`.`;
      if (p.schema.default !== undefined) p.description += ` The default is \`${p.schema.default}\`.`;
      delete p.example;
      delete p.schema.default;
    }
  }

  // The first calls belong on the first screen.
  function foldConventions(spec) {
    const [first, ...rest] = spec.info.description.split("\n\n");
    const caution = "Calls from this page are real. The example's worker leaves an orphan, which raises an alarm until you dismiss it.";
    const summary = "<details><summary>Bodies, errors, names, lists and tokens</summary>";
    spec.info.description = [first, caution, summary, ...rest, "</details>"].join("\n\n");
  }

  // The viewer's own search looks only at the names of tags.
  function search(tags, phrase) {
    const words = phrase.toLowerCase().split(/\s+/);
    const matches = (tag) => (op) => {
      const about = ["summary", "operationId"].map((key) => op.getIn(["operation", key]));
      const text = [tag, op.get("method"), op.get("path"), ...about].join(" ").toLowerCase();
      return words.every((word) => text.includes(word));
    };
    return tags.map((entry, tag) => entry.update("operations", (ops) => ops.filter(matches(tag)))).filter((entry) => entry.get("operations").size);
  }

  const plugin = ({ React }) => ({
    // Its own is a link inside a button, which screen readers cannot use. Opening a call still sets the address.
    components: { DeepLink: ({ text }) => React.createElement("span", null, text) },
    fn: { opsFilter: search },
    statePlugins: {
      spec: {
        wrapActions: {
          updateJsonSpec: (update) => (spec) => {
            describeExamples(spec);
            foldConventions(spec);
            return update(spec);
          },
        },
      },
    },
  });

  let wanted = ""; // the id of an element that comes into view once it is drawn

  // Opens what an anchor of the index names.
  function follow(ui, anchor) {
    const op = operationsOf(ui.specSelectors.specJson().toJS()).find((op) => op.operationId === anchor);
    const [, kind, name] = anchor.match(/^(tag|schema)s?-?(.*)/) ?? [];
    if (op) {
      ui.layoutActions.show(["operations", op.tags[0], anchor], true);
      wanted = `operations-${op.tags[0]}-${anchor}`;
    } else if (kind === "tag") {
      wanted = "operations-tag-" + name;
    } else if (kind === "schema") {
      const schema = name || ui.specSelectors.definitions().keySeq().first();
      ui.layoutActions.show(["components", "schemas"], true);
      ui.layoutActions.show(["components", "schemas", schema], true);
      wanted = "model-" + schema;
    }
    afterDrawing();
  }

  // The viewer has no options for these labels and levels.
  function afterDrawing() {
    document.querySelector(".operation-filter-input")?.setAttribute("placeholder", "Search calls");
    for (const heading of document.querySelectorAll("h3.opblock-tag, .models > h4")) heading.ariaLevel = "2";
    const title = document.querySelector(".info .title");
    if (title) title.ariaLevel = "1";
    if (wanted && byId(wanted)) {
      byId(wanted).scrollIntoView();
      wanted = "";
    }
  }

  function start(token) {
    const anchor = location.hash.slice(1);
    new MutationObserver(afterDrawing).observe(byId("top"), { childList: true, subtree: true });
    const ui = SwaggerUIBundle({
      domNode: byId("top"),
      url: "openapi.yaml",
      plugins: [plugin],
      filter: true,
      deepLinking: true,
      tryItOutEnabled: true,
      validatorUrl: null,
      requestInterceptor(request) {
        if (token && request.loadSpec) request.headers.Authorization = "Bearer " + token;
        return request;
      },
      onComplete() {
        if (token) ui.preauthorizeApiKey("token", token);
        follow(ui, anchor);
        addEventListener("hashchange", () => follow(ui, location.hash.slice(1)));
      },
    });
    ui.layoutActions.show(["components", "schemas"], false); // the option for that would keep each one folded too
  }

  async function signIn(e) {
    e.preventDefault();
    const token = byId("token").value.trim().replace(/^bearer\s+/i, "");
    try {
      const answer = await fetch("openapi.yaml", { headers: { Authorization: "Bearer " + token } });
      if (answer.ok) start(token);
      else byId("fault").textContent = (await answer.json()).detail;
    } catch (error) {
      byId("fault").textContent = "The token could not be checked: " + error.message;
    }
  }

  if (byId("sign-in")) byId("sign-in").addEventListener("submit", signIn);
  else start("");
})();
