// Parses activation codes, and says whether the browser can scan one.

/** Parses an activation code into {username, code}, or null. */
export function activation(text) {
  const fragment = text.includes("#") ? text.slice(text.indexOf("#") + 1) : text;
  const fields = new URLSearchParams(fragment);
  const [username, code] = [fields.get("akun"), fields.get("kode")];
  return username && code ? { username, code } : null;
}

export async function canScan() {
  if (!("BarcodeDetector" in globalThis) || !navigator.mediaDevices?.getUserMedia) return false;
  try {
    return (await BarcodeDetector.getSupportedFormats()).includes("qr_code");
  } catch {
    return false;
  }
}
