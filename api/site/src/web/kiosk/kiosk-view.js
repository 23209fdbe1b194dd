// Builds elements without parsing markup, and updates them in place. Unchanged nodes keep their focus and position.

const SVG = "http://www.w3.org/2000/svg";

function made(element, properties, children) {
  const given = (value) => value !== null && value !== undefined && value !== false;
  for (const [key, value] of Object.entries(properties ?? {})) if (given(value)) element.setAttribute(key, value === true ? "" : value);
  element.append(...children.flat(Infinity).filter(given));
  return element;
}

/** An element: `h("p", { class: "x" }, "text", child)`. Null, undefined and false are skipped. */
export function h(name, properties, ...children) {
  return made(document.createElement(name), properties, children);
}

export function svg(name, properties, ...children) {
  return made(document.createElementNS(SVG, name), properties, children);
}

/** One of the icons that the page defines. */
export function icon(name) {
  return svg("svg", { class: "icon", "aria-hidden": "true" }, svg("use", { href: `#i-${name}` }));
}

/** A bar of that length, in the row's colour if there is a row. */
export function bar(length, row) {
  const rect = (more) => svg("rect", { height: "100%", rx: "4", ...more });
  const done = row ? rect({ class: "edge", width: length, fill: row.color }) : rect({ class: "done", width: length });
  return svg("svg", { class: row ? "bar" : "meter", width: "100%", "aria-hidden": "true" }, rect({ class: "track", width: "100%" }), done);
}

/** Updates `now` to equal `next` with minimal changes. Returns whether they differed. */
export function renew(now, next) {
  if (now.isEqualNode(next)) return false;
  if (now.nodeName !== next.nodeName || now.nodeType !== Node.ELEMENT_NODE) {
    now.replaceWith(next);
    return true;
  }
  for (const { name } of [...now.attributes]) if (!next.hasAttribute(name)) now.removeAttribute(name);
  for (const { name, value } of next.attributes) if (now.getAttribute(name) !== value) now.setAttribute(name, value);
  const [old, fresh] = [[...now.childNodes], [...next.childNodes]];
  fresh.forEach((child, place) => (old[place] ? renew(old[place], child) : now.append(child)));
  old.slice(fresh.length).forEach((child) => child.remove());
  return true;
}

/** Sets an element's text only if it differs. */
export function put(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

export function announce(text) {
  const voice = document.getElementById("kabar");
  voice.textContent = "";
  // Set in a later task, so that a repeated text is read again.
  setTimeout(() => (voice.textContent = text), 50);
}
