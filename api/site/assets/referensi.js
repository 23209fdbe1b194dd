// Shows the OpenAPI document with Swagger UI. The renderer is large, so it is loaded only when the address has a #/ part.
"use strict";
(() => {
  const overview = document.getElementById("ringkasan");
  const reference = document.getElementById("referensi");
  const opener = document.getElementById("buka");
  let started = false;

  function load(tag, attributes) {
    return new Promise((onload, onerror) => document.head.prepend(Object.assign(document.createElement(tag), attributes, { onload, onerror })));
  }

  // Swagger UI's own filter reads only the names of groups.
  const search = () => ({
    fn: {
      opsFilter(groups, phrase) {
        const words = phrase.toLowerCase().split(/\s+/);
        const matches = (call) => {
          const parts = ["operationId", "summary", "description"].map((key) => call.getIn(["operation", key]));
          const text = [call.get("method"), call.get("path"), ...parts].join(" ").toLowerCase();
          return words.every((word) => text.includes(word));
        };
        return groups.map((group) => group.update("operations", (calls) => calls.filter(matches))).filter((group) => group.get("operations").size > 0);
      },
    },
  });

  async function show() {
    const wanted = location.hash.startsWith("#/");
    if (!wanted && location.hash) return;
    reference.hidden = !wanted;
    overview.hidden = wanted;
    if (started || !wanted) return;
    started = true;
    reference.textContent = "Memuat referensi…";
    try {
      await Promise.all([load("link", { rel: "stylesheet", href: "/aset/swagger-ui.css" }), load("script", { src: "/aset/swagger-ui-bundle.js" })]);
    } catch {
      started = overview.hidden = false;
      reference.textContent = "Referensi tidak dapat dimuat, karena tidak ada simpul yang menjawab. Muat ulang sebentar lagi.";
      return;
    }
    document.documentElement.classList.toggle("dark-mode", matchMedia("(prefers-color-scheme: dark)").matches);
    // Without `validatorUrl: null` it would send the document's address to another host.
    SwaggerUIBundle({ domNode: reference, url: "/openapi.json", deepLinking: true, displayOperationId: true, filter: true, validatorUrl: null, plugins: [search] });
  }

  opener.hidden = false;
  addEventListener("hashchange", show);
  show();
})();
