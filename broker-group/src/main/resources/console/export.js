// Files for the operator's machine.
import { ask } from "./api.js";
import { bytesOf, count, sum, textOf } from "./format.js";

const MAX_MESSAGES = 100_000;
const MAX_CHARACTERS = 64 << 20;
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

/** Saves what a search finds, with whole bodies, and returns a notice. @param {{ topic: string, position?: object }} search @param {boolean} asCsv */
export async function exportMessages(search, asCsv) {
  const lines = [];
  let { position } = search;
  let complete = false;
  for (let characters = 0; !complete && lines.length < MAX_MESSAGES && characters < MAX_CHARACTERS; ) {
    const page = await ask("find", { search: { ...search, position, max: 1_000 } });
    const more = page.messages.map((found) => (asCsv ? csvLine(found) : `${JSON.stringify(found)}\n`));
    lines.push(...more);
    characters += sum(more, (line) => line.length);
    ({ position, complete } = page);
  }
  // The byte-order mark makes spreadsheets read UTF-8.
  download(`${search.topic}.${asCsv ? "csv" : "jsonl"}`, asCsv ? [`\ufeff${HEADS}\r\n`, ...lines] : lines);
  if (!complete)
    throw new Error(`The file has only the first ${count(lines.length)} messages. Use keelmq read for more.`);
  return `Messages exported: ${count(lines.length)}`;
}
