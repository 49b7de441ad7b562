// Files for the operator's machine.
import { ask } from "./api.js";
import { bytesOf, count, textOf } from "./format.js";

const MAX_MESSAGES = 100_000;
const MAX_CHARACTERS = 64 << 20;
const MAX_UNPACKED_BYTES = 16 << 20;
const HEADS = ["topic", "queue", "offset", "stored", "message_id", "keys", "tag", "properties", "body", "body_base64"];

/** @param {string} name @param {BlobPart[]} parts */
export function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

/** A spreadsheet would run a cell that begins like a formula. @param {string | number} value */
function cell(value) {
  if (typeof value === "number") return value;
  const text = /^(\s*[=+\-@＝＋－＠]|[\t\r])/.test(value) ? `'${value}` : value;
  return `"${text.replaceAll('"', '""')}"`;
}

/** @param {Found} found */
function csvLine({ topic, queue, offset, storedMillis, message }) {
  const text = textOf(bytesOf(message.body));
  const cells = [
    topic,
    queue,
    offset,
    new Date(storedMillis).toISOString(),
    message.messageId,
    message.keys.join(" "),
    message.tag,
    JSON.stringify(message.properties),
    text ?? "",
    text === undefined ? message.body : "",
  ];
  return `${cells.map(cell).join(",")}\r\n`;
}

/** A field with the bytes as text, or in Base64 if they are not UTF-8. @param {string} name @param {Uint8Array} bytes */
function bodyField(name, bytes) {
  const text = textOf(bytes);
  if (text !== undefined) return { [name]: text };
  let binary = "";
  for (let at = 0; at < bytes.length; at += 8192) binary += String.fromCharCode(...bytes.subarray(at, at + 8192));
  return { [`${name}_base64`]: btoa(binary) };
}

/** Some SDKs send zlib under the name gzip. @param {Uint8Array<ArrayBuffer>} bytes */
async function unpackedField(bytes) {
  const format = bytes[0] === 0x1f && bytes[1] === 0x8b ? "gzip" : "deflate";
  const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream(format)).getReader();
  const parts = [];
  try {
    for (let size = 0, next = await reader.read(); next.value; next = await reader.read()) {
      size += next.value.length;
      if (size > MAX_UNPACKED_BYTES) return { unpack_error: "the body unpacks to more than 16 MiB" };
      parts.push(next.value);
    }
  } catch {
    return { unpack_error: "the body is not valid gzip" };
  }
  return bodyField("unpacked_body", new Uint8Array(await new Blob(parts).arrayBuffer()));
}

/** The fields of `keelmq read -o json`, which `keelmq send --input json` reads. @param {Found} found */
async function jsonLine({ topic, queue, offset, storedMillis, message }) {
  const body = bytesOf(message.body);
  const fields = {
    topic,
    queue,
    offset,
    store_time: new Date(storedMillis).toISOString(),
    born_time: message.bornTimeMillis ? new Date(message.bornTimeMillis).toJSON() : null,
    message_id: message.messageId,
    keys: message.keys,
    tag: message.tag,
    message_group: message.messageGroup,
    properties: message.properties,
    trace_context: message.traceContext || undefined,
    ...bodyField("body", body),
    ...(message.gzip && { gzip: true, ...(await unpackedField(body)) }),
  };
  return `${JSON.stringify(fields)}\n`;
}

/**
 * Returns a function that names each message of a search, in its order. Pending messages that were sent together may
 * differ only in their place.
 */
function naming() {
  /** @type {Record<string, number>} */
  const seen = {};
  return (/** @type {Found} */ { queue, offset, storedMillis, pending, message }) => {
    const name = `${queue} ${pending?.heldId ?? offset} ${storedMillis} ${message.messageId}`;
    seen[name] = (seen[name] ?? 0) + 1;
    return `${name} ${seen[name]}`;
  };
}

/**
 * Saves some rows of a page, and returns a notice. Their whole bodies are read again.
 * @param {Answers["search"]} search @param {Found[]} rows as it has found them @param {Found[]} chosen @param {boolean} asCsv
 */
export async function exportRows(search, rows, chosen, asCsv) {
  if (!chosen.length) throw new Error("The table has no rows.");
  const names = rows.map(naming());
  const wanted = new Set(chosen.map((row) => names[rows.indexOf(row)]));
  const times = chosen.map((row) => row.storedMillis);
  const nameOf = naming();
  const saved = await save(
    { ...search, fromMillis: Math.min(...times), toMillis: Math.max(...times) + 1 },
    (found) => wanted.has(nameOf(found)),
    asCsv,
  );
  if (saved < chosen.length)
    throw new Error(`The file has only ${count(saved)} of ${count(chosen.length)} messages. The others are gone.`);
  return `Messages exported: ${count(saved)}`;
}

/** Saves all that a search finds, and returns a notice. @param {Answers["search"]} search @param {boolean} asCsv */
export const exportAll = async (search, asCsv) => `Messages exported: ${count(await save(search, () => true, asCsv))}`;

/**
 * Returns the number of messages in the file.
 * @param {Answers["search"]} search @param {(found: Found) => boolean} isWanted @param {boolean} asCsv
 */
async function save(search, isWanted, asCsv) {
  const lines = [];
  let { position } = search;
  let complete = false;
  for (let characters = 0; !complete && lines.length < MAX_MESSAGES && characters < MAX_CHARACTERS; ) {
    const page = await ask("find", { search: { ...search, position, max: 1_000 } });
    const messages = page.messages.filter(isWanted);
    const before = lines.length;
    // One at a time, because a page of small bodies can unpack to gigabytes.
    for (const found of messages) {
      if (characters >= MAX_CHARACTERS) break;
      const line = asCsv ? csvLine(found) : await jsonLine(found);
      lines.push(line);
      characters += line.length;
    }
    position = page.position;
    complete = page.complete && lines.length - before === messages.length;
  }
  // The byte-order mark makes spreadsheets read UTF-8.
  download(`${search.topic}.${asCsv ? "csv" : "jsonl"}`, asCsv ? [`\ufeff${HEADS}\r\n`, ...lines] : lines);
  if (!complete)
    throw new Error(`The file has only the first ${count(lines.length)} messages. Use keelmq read for more.`);
  return lines.length;
}
