// Refreshes the console every second. Greys it out while its node does not answer.
"use strict";
(() => {
  const POLL_MS = 1000;
  /** An older page counts as stale. One slow response stays below this. */
  const AGE_MS_MAX = 3000;
  const lost = document.getElementById("putus");
  const news = document.getElementById("kabar");
  let heardAt = performance.now();
  let failures = 0;

  function renew(fresh) {
    for (const now of document.querySelectorAll("[data-live]")) {
      const next = fresh.getElementById(now.id);
      // Messages that the operator opened stay open.
      for (const [place, open] of now.querySelectorAll("details").entries()) next?.querySelectorAll("details")[place]?.toggleAttribute("open", open.open);
      if (!next || now.outerHTML === next.outerHTML) continue;
      const held = now.contains(document.activeElement) && document.activeElement.getAttribute("href");
      const copy = document.importNode(next, true);
      now.replaceWith(copy);
      if (held) copy.querySelector(`a[href="${CSS.escape(held)}"]`)?.focus({ preventScroll: true });
    }
  }

  function showAge() {
    const ageMs = performance.now() - heardAt;
    const stale = failures > 1 || ageMs > AGE_MS_MAX;
    document.body.classList.toggle("stale", stale);
    lost.hidden = !stale;
    // After two minutes, a planned restart counts as a failure.
    const planned = document.getElementById("per").hasAttribute("data-planned") && ageMs < 120_000;
    lost.className = `verdict ${planned ? "planned" : "bad"}`;
    document.getElementById("usia").textContent = Math.round(ageMs / 1000);
    const sentence = (stale ? lost.querySelector(`[data-when=${planned ? "planned" : "lost"}]`) : document.getElementById("simpulan")).textContent;
    if (news.textContent !== sentence) news.textContent = sentence;
  }

  async function poll() {
    try {
      const answer = await fetch(location.pathname, { cache: "no-store", signal: AbortSignal.timeout(10_000) });
      const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
      // A proxy's error page, or the page of another release.
      if (!answer.ok || !fresh.getElementById("simpulan")) throw new Error("no console");
      renew(fresh);
      [heardAt, failures] = [performance.now(), 0];
    } catch {
      failures += 1;
    }
    showAge();
    setTimeout(poll, POLL_MS);
  }

  setTimeout(poll, POLL_MS);
  setInterval(showAge, POLL_MS / 2);
  document.addEventListener("visibilitychange", showAge);
})();
