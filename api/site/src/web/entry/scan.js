// Reads an activation code with the camera. The app loads this file when the officer opens the camera.

import { activation } from "./camera.js";

/** Shows the camera in `video` until it finds an activation code or `signal` aborts. Returns the code, or null. */
export async function scan(video, signal) {
  const stream = await navigator.mediaDevices.getUserMedia({ video: { facingMode: "environment" }, audio: false });
  try {
    const detector = new BarcodeDetector({ formats: ["qr_code"] });
    video.srcObject = stream;
    await video.play();
    while (!signal.aborted) {
      for (const { rawValue } of await detector.detect(video)) {
        const found = activation(rawValue);
        if (found) return found;
      }
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
    return null;
  } finally {
    video.srcObject = null;
    for (const track of stream.getTracks()) track.stop();
  }
}
