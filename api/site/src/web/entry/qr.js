// QR codes as SVG, built without parsing markup.

import { generate } from "./lean-qr.mjs";

const SVG = "http://www.w3.org/2000/svg";
const QUIET = 4;

/**
 * The URL in a receipt's QR code: the station's public page. Its fragment, which no server sees, has contest, revision and
 * digest, which that page compares with the stored form.
 */
export function receiptAddress({ site, contest, station, receipt }) {
  return `${site}/tps/${station}#pemilihan=${contest}&revisi=${receipt.revision}&sidik=${receipt.digest}`;
}

/** The same page, with the receipt's proof behind the #. */
export function proofAddress({ site, receipt, digits }) {
  return `${site}/tps/${receipt.station}/${receipt.contest}#bukti=${digits}`;
}

/** A QR code as SVG, with a label for screen readers. */
export function picture(text, name) {
  const code = generate(text);
  const side = code.size + 2 * QUIET;
  let path = "";
  for (let y = 0; y < code.size; y += 1) {
    for (let x = 0; x < code.size; x += 1) if (code.get(x, y)) path += `M${x + QUIET} ${y + QUIET}h1v1h-1z`;
  }
  const svg = document.createElementNS(SVG, "svg");
  svg.setAttribute("viewBox", `0 0 ${side} ${side}`);
  svg.setAttribute("role", "img");
  svg.setAttribute("aria-label", name);
  svg.setAttribute("class", "qr");
  svg.setAttribute("shape-rendering", "crispEdges");
  const shape = document.createElementNS(SVG, "path");
  shape.setAttribute("d", path);
  svg.append(shape);
  return svg;
}
