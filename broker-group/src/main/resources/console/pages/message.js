// One message: its content, its history, and why it is not delivered.
import { html } from "../lib/lit-html.js";
import { ask, call, newMessageId, redraw } from "../api.js";
import { download } from "../export.js";
import { bytesOf, count, hex, indented, size, sum, textOf, time, words } from "../format.js";
import { dialog } from "../forms.js";
import { action, badge, button, card, groupLink, heading, messageLink, pair, sentence, topicLink } from "../parts.js";
import { table } from "../table.js";

const SHOWN_BYTES = 256 << 10;

/** @type {Page} */
export function message({ topic, queue, offset }) {
  /** @type {Awaited<ReturnType<typeof read>> | undefined} */
  let loaded;
  /** @type {string | undefined} */
  let chosenForm;
  return async () => {
    const { found, forms, truncated } = (loaded ??= await read({
      topic,
      queue: Number(queue),
      offset: Number(offset),
    }));
    const { events, standings, notes } = await ask("explain", { found: { topic, queue, offset } });
    const body = () => {
      const [shown, text] = forms.find(([name]) => name === chosenForm) ?? forms[0];
      const choose = (/** @type {string} */ name) => {
        chosenForm = name;
        redraw();
      };
      return html`<div class="row">
          ${forms.map(
            ([name]) => html`<button aria-pressed=${name === shown} @click=${() => choose(name)}>${name}</button>`,
          )}
          ${truncated ? `The first ${size(SHOWN_BYTES)}` : ""}
        </div>
        <pre tabindex="0">${text}</pre>`;
    };
    const save = () =>
      download(`${topic}-${queue}-${offset}.${found.message.gzip ? "gz" : "bin"}`, [bytesOf(found.message.body)]);
    return () => [
      heading(
        found.message.messageId || "Message",
        button("Download", save),
        action("Send again", () => sendAgain([found])),
      ),
      pair(card("Message", facts(found)), card("Body", body())),
      card(
        "Consumer groups",
        table("states", standings, "No consumer group consumes this topic.", [
          { head: "Group", value: (row) => row.consumerGroup, show: (row) => groupLink(row.consumerGroup) },
          {
            head: "State",
            value: (row) => words(row.state),
            show: (row) => badge(row.state === "DONE" ? "good" : "warn", words(row.state)),
          },
          { head: "Why", value: (row) => row.reason, show: (row) => html`<p>${sentence(row.reason)}</p>` },
        ]),
      ),
      card(
        "History",
        html`<ol class="timeline">
          ${events.map(step)}
        </ol>`,
        standings.length ? notes.map((note) => html`<p class="quiet">${note}</p>`) : "",
      ),
    ];
  };
}

/** @param {Place} place */
async function read({ topic, queue, offset }) {
  const [found] = (await ask("find", { search: { topic, queue, max: 1, position: { offsets: { [queue]: offset } } } }))
    .messages;
  if (found?.offset !== offset) throw new Error("There is no message at this offset. Retention may have deleted it.");
  const stored = bytesOf(found.message.body);
  const whole = found.message.gzip ? await unzipped(stored).catch(() => stored) : stored;
  const truncated = whole.length > SHOWN_BYTES;
  const bytes = whole.subarray(0, SHOWN_BYTES);
  const text = textOf(bytes, truncated);
  return {
    found,
    truncated,
    forms: Object.entries({ JSON: indented(text ?? ""), Text: text, Hex: hex(bytes) }).filter(
      ([, form]) => form !== undefined,
    ),
  };
}

/** Stops after the part that is shown. @param {Uint8Array<ArrayBuffer>} bytes */
async function unzipped(bytes) {
  const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip")).getReader();
  const parts = [];
  for (
    let next = await reader.read();
    next.value && sum(parts, (part) => part.length) <= SHOWN_BYTES;
    next = await reader.read()
  )
    parts.push(next.value);
  return new Uint8Array(await new Blob(parts).arrayBuffer());
}

/** @param {Found} found */
function facts({ topic, queue, offset, storedMillis, bodyBytes, source, message }) {
  const own = {
    Topic: topicLink(topic),
    Position: `queue ${queue}, offset ${offset}`,
    "Dead letter of": source?.topic && messageLink(source, `${source.topic}, offset ${source.offset}`),
    Stored: time(storedMillis),
    Created: message.bornTimeMillis && time(message.bornTimeMillis),
    Producer: message.bornHost,
    Keys: message.keys.join(" "),
    Tag: message.tag,
    "Message group": message.messageGroup,
    Size: size(bodyBytes),
  };
  return html`<dl class="facts">
    ${Object.entries(own).map(([name, value]) =>
      value
        ? html`<dt>${name}</dt>
            <dd>${value}</dd>`
        : "",
    )}
    ${Object.entries(message.properties).map(
      ([name, value]) =>
        html`<dt><code>${name}</code></dt>
          <dd><code>${value}</code></dd>`,
    )}
  </dl>`;
}

/** @param {Answers["explain"]["events"][number]} event */
function step({ kind, timeMillis, consumerGroup, clientId, attempt, filters }) {
  const details = [
    consumerGroup,
    attempt && `attempt ${attempt}`,
    clientId && `client ${clientId}`,
    filters && `no match for ${filters}`,
  ];
  return html`<li><time>${time(timeMillis)}</time> <b>${words(kind)}</b> ${details.filter(Boolean).join(" · ")}</li>`;
}

/** @param {Found[]} messages */
export function sendAgain(messages) {
  const sends = messages.map(({ topic, queue, offset }) => ({ place: { topic, queue, offset }, id: newMessageId() }));
  const effect = messages[0].source
    ? "Each dead letter stays here, and a copy goes to its original topic, at most once in ten minutes."
    : "A copy with a new id goes to the topic.";
  dialog("Send again", html`<p>${effect} All consumer groups of that topic receive it.</p>`, "Send", async () => {
    for (const send of sends) await call("send-again", send);
    return `Messages sent: ${count(sends.length)}`;
  });
}
