// Files for the operator's machine.
import { ask } from "./api.js";
import { attempts, bytesOf, count, hasFailed, letterReason, originalTopic, textOf, unpacked } from "./format.js";

const MAX_MESSAGES = 100_000;
const MAX_CHARACTERS = 64 << 20;
const MAX_UNPACKED_BYTES = 16 << 20;
const HEADS = ["topic", "queue", "offset", "stored", "message_id", "keys", "tag", "properties", "body", "body_base64"];
const FURTHER_HEADS = ["compressed", "due_time", "source_topic", "attempts", "reason", "last_error"];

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

/** What only dead letters, retries and pending messages have. @param {Found} found @returns {Record<string, string | number | false | undefined>} */
const furtherFields = (found) => ({
  ...(found.pending?.dueMillis && { due_time: new Date(found.pending.dueMillis).toISOString() }),
  ...(hasFailed(found) && {
    source_topic: originalTopic(found),
    attempts: attempts(found),
    reason: letterReason(found),
    last_error: found.source?.lastError ?? "",
  }),
});

/** The column `body` has a compressed body unpacked, and `body_base64` as it is stored. @param {Found} found */
async function csvLine(found) {
  const { topic, queue, offset, storedMillis, message } = found;
  const body = bytesOf(message.body);
  const text = message.gzip ? (await unpackedField(body)).unpacked_body : textOf(body);
  /** @type {ReturnType<typeof furtherFields>} */
  const further = { compressed: message.gzip && "gzip", ...furtherFields(found) };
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
    text === undefined || message.gzip ? message.body : "",
    ...FURTHER_HEADS.map((name) => further[name] || ""),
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

/** @param {Uint8Array<ArrayBuffer>} bytes @returns {Promise<Record<string, string | undefined>>} */
async function unpackedField(bytes) {
  const whole = await unpacked(bytes, MAX_UNPACKED_BYTES).catch(() => undefined);
  if (!whole) return { unpack_error: "the body is not valid gzip" };
  if (whole.length > MAX_UNPACKED_BYTES) return { unpack_error: "the body unpacks to more than 16 MiB" };
  return bodyField("unpacked_body", whole);
}

/** The fields of `keelmq read -o json`, which `keelmq send --input json` reads. @param {Found} found */
async function jsonLine(found) {
  const { topic, queue, offset, storedMillis, message } = found;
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
    ...furtherFields(found),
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
 * @param {Answers["search"]} search @param {Found[]} rows as it has found them @param {Found[]} chosen @param {boolean} asCsv @param {AbortSignal} stop
 */
export async function exportRows(search, rows, chosen, asCsv, stop) {
  if (!chosen.length) throw new Error("The table has no rows.");
  const names = rows.map(naming());
  const wanted = new Set(chosen.map((row) => names[rows.indexOf(row)]));
  const times = chosen.map((row) => row.storedMillis);
  const nameOf = naming();
  const saved = await save(
    { ...search, fromMillis: Math.min(...times), toMillis: Math.max(...times) + 1 },
    (found) => wanted.has(nameOf(found)),
    asCsv,
    stop,
  );
  if (saved < chosen.length)
    throw new Error(`The file has only ${count(saved)} of ${count(chosen.length)} messages. The others are gone.`);
  return `Messages exported: ${count(saved)}`;
}

/** Saves all that a search finds, and returns a notice. @param {Answers["search"]} search @param {boolean} asCsv @param {AbortSignal} stop */
export const exportAll = async (search, asCsv, stop) =>
  `Messages exported: ${count(await save(search, () => true, asCsv, stop))}`;

/**
 * Returns the number of messages in the file.
 * @param {Answers["search"]} search @param {(found: Found) => boolean} isWanted @param {boolean} asCsv @param {AbortSignal} stop
 */
async function save(search, isWanted, asCsv, stop) {
  const lines = [];
  let { position } = search;
  let complete = false;
  for (let characters = 0; !complete && lines.length < MAX_MESSAGES && characters < MAX_CHARACTERS;) {
    const page = await ask("find", { search: { ...search, position, max: 1_000 } });
    const messages = page.messages.filter(isWanted);
    const before = lines.length;
    // One at a time, because a page of small bodies can unpack to gigabytes.
    for (const found of messages) {
      if (characters >= MAX_CHARACTERS) break;
      const line = await (asCsv ? csvLine : jsonLine)(found);
      lines.push(line);
      characters += line.length;
    }
    stop.throwIfAborted();
    position = page.position;
    complete = page.complete && lines.length - before === messages.length;
  }
  // The byte-order mark makes spreadsheets read UTF-8.
  download(
    `${search.topic}.${asCsv ? "csv" : "jsonl"}`,
    asCsv ? [`\ufeff${HEADS},${FURTHER_HEADS}\r\n`, ...lines] : lines,
  );
  if (!complete)
    throw new Error(`The file has only the first ${count(lines.length)} messages. Use keelmq read for more.`);
  return lines.length;
}
