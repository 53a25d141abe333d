// Reads and verifies ticket codes. The Go package internal/protocol/ticketcode defines the format.
const base32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
const orderAlphabet = "34679ACDEFHJKMNPQRTWXY";
const domain = new TextEncoder().encode("holdfast ticket v2\0");
const highDomain = new TextEncoder().encode("holdfast ticket v2+128\0"); // for the ticket numbers from 128

// findCode returns the code with which a text ends, or undefined. Some hand scanners type a prefix first.
export const findCode = (text) => text.trim().toUpperCase().match(/H[FG][A-Z2-7]{120,128}$/)?.[0];

// externalHashes returns the hash of each external code that some texts may stand for. It is ExternalReadings and
// HashExternal in Go. Without HTTPS a browser cannot hash.
export async function externalHashes(texts) {
  const hashes = [];
  for (const text of crypto.subtle ? texts.map((one) => one.trim()) : []) {
    const readings = [text, text.match(/^([0-9a-f-]{36})\//)?.[1], /^0\d(\d\d)*$/.test(text) && text.slice(1)];
    for (const reading of readings.filter(Boolean)) {
      const sum = new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(reading)));
      hashes.push(btoa(String.fromCharCode(...sum.slice(0, 12))));
    }
  }
  return hashes;
}

// parse decodes a result of findCode. It does not check the signature.
export function parse(code) {
  const bytes = [];
  let bits = 0, count = 0;
  for (const letter of code.slice(2)) {
    bits = (bits << 5 | base32.indexOf(letter)) & 0xffff;
    if ((count += 5) >= 8) bytes.push(bits >> (count -= 8) & 255);
  }
  const body = bytes.slice(0, -64);
  const isHigh = code.startsWith("HG");
  const number = (from, to) => body.slice(from, to).reduce((n, byte) => n * 256 + byte, 0);
  let order = "";
  for (let rest = number(3, 7) - 1; order.length < 7; rest = Math.floor(rest / 22)) {
    order = orderAlphabet.charAt(Math.max(rest, 0) % 22) + order;
  }
  return {
    event: number(0, 3),
    ticket: `${order}-${(body[9] & 127) + (isHigh ? 128 : 0)}`,
    check: number(7, 9),
    add_on: body[9] > 127,
    version: body.slice(10).reduceRight((n, byte) => n * 128 + (byte & 127), 0),
    signed: Uint8Array.from([...(isHigh ? highDomain : domain), ...body]),
    signature: Uint8Array.from(bytes.slice(-64)),
  };
}

// importKeys takes keys in Base64. It returns null if the browser cannot check signatures.
export async function importKeys(keys) {
  const raw = (key) => Uint8Array.from(atob(key), (letter) => letter.charCodeAt(0));
  try {
    return await Promise.all(keys.map((key) => crypto.subtle.importKey("raw", raw(key), "Ed25519", false, ["verify"])));
  } catch {
    return null;
  }
}

export async function isSigned(parsed, keys) {
  for (const key of keys) {
    if (await crypto.subtle.verify("Ed25519", key, parsed.signature, parsed.signed)) return true;
  }
  return false;
}
