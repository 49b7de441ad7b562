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

/** Saves what a search finds, with whole bodies, and returns a notice. @param {{ topic: string, position?: object }} search @param {boolean} asCsv */
export async function exportMessages(search, asCsv) {
  const lines = [];
  let { position } = search;
  let complete = false;
  for (let characters = 0; !complete && lines.length < MAX_MESSAGES && characters < MAX_CHARACTERS; ) {
    const page = await ask("find", { search: { ...search, position, max: 1_000 } });
    const before = lines.length;
    // One at a time, because a page of small bodies can unpack to gigabytes.
    for (const found of page.messages) {
      if (characters >= MAX_CHARACTERS) break;
      const line = asCsv ? csvLine(found) : await jsonLine(found);
      lines.push(line);
      characters += line.length;
    }
    position = page.position;
    complete = page.complete && lines.length - before === page.messages.length;
  }
  // The byte-order mark makes spreadsheets read UTF-8.
  download(`${search.topic}.${asCsv ? "csv" : "jsonl"}`, asCsv ? [`\ufeff${HEADS}\r\n`, ...lines] : lines);
  if (!complete)
    throw new Error(`The file has only the first ${count(lines.length)} messages. Use keelmq read for more.`);
  return `Messages exported: ${count(lines.length)}`;
}
