// Sends files to the operations that take one.
import { t, translate } from "./texts.js";

const api = document.querySelector("[data-api]").dataset.api;

// encode returns the chosen file in Base64, or nothing if there is none. It is gzipped if asked for, and if the browser can.
export async function encode(input, compress) {
  let [blob] = input.files;
  if (!blob) return undefined;
  if (compress && "CompressionStream" in window && !blob.name.endsWith(".gz")) {
    blob = await new Response(blob.stream().pipeThrough(new window.CompressionStream("gzip"))).blob();
  }
  const reader = new FileReader();
  await new Promise((onload, reject) => {
    Object.assign(reader, { onload, onerror: () => reject(Error(t('The file has changed. Choose it again.'))) }).readAsDataURL(blob);
  });
  return reader.result.slice(reader.result.indexOf(",") + 1);
}

// get and post return the answer, or throw an error with a message for people. They wait while the site is busy.
export const get = (path) => send(path, {});
export const post = (path, body) => send(path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });

async function send(path, options) {
  for (let tries = 1; ; tries++) {
    const response = await fetch(api + path, options).catch(() => undefined);
    const answer = await response?.json().catch(() => undefined);
    if (response?.ok && answer) return answer;
    if (response?.status < 500 && response.status !== 429 || tries === 6) {
      if (!answer?.error?.message) throw Error(t('The site did not answer. It is safe to try again.'));
      const [message] = await translate([answer.error.message]);
      throw Error(message[0].toUpperCase() + message.slice(1) + ".");
    }
    await new Promise((resolve) => setTimeout(resolve, 1000 * (response?.headers.get("Retry-After") ?? tries)));
  }
}
