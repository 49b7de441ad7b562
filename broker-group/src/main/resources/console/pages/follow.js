// What has happened to all messages with one key.
import { html } from "../lib/lit-html.js";
import { ask, reason, redraw } from "../api.js";
import { words } from "../format.js";
import { field, onSubmit } from "../forms.js";
import {
  address,
  alert,
  badge,
  card,
  groupLink,
  heading,
  hiddenNote,
  messageLink,
  missingGroups,
  only,
  sentence,
  topicLink,
} from "../parts.js";
import { step } from "./message.js";
import { pendingLink } from "./pending.js";

const HINT = "Type a key or a timer key, such as an order id, to see what has happened to its messages.";

/** @type {Page} */
export function follow({ key = "", topic = "" }) {
  /** @type {Answers["follow"] | undefined} */
  let trail;
  let error = "";
  let busy = false;
  // A search reads much, so the page repeats it only when the operator asks.
  const search = async () => {
    if (busy || !key) return;
    busy = true;
    try {
      [trail, error] = [await ask("follow", { key, topic }), ""];
    } catch (failure) {
      [trail, error] = [undefined, reason(failure)];
    }
    busy = false;
    redraw();
  };
  const submit = onSubmit((fields) => {
    const next = address("follow", fields);
    if (next === address("follow", { key, topic })) search();
    else location.hash = next;
  });
  search();
  return async () => () => [
    heading("Follow a key"),
    card(
      "",
      html`<form class="row search" @submit=${submit}>
        ${field("Key", "key", key)} ${field("Topic", "topic", topic, "all")}
        <button class="primary">Follow</button>
      </form>`,
    ),
    alert(error),
    trail ? results(trail) : only(!error, html`<p class="empty">${busy ? "Searching…" : HINT}</p>`),
  ];
}

/** @param {Answers["follow"]} trail */
const results = (trail) => [
  missingGroups(trail),
  trail.messages.length
    ? trail.messages.map(story)
    : html`<p class="empty">No message with this key is known${trail.complete ? "" : " in what was searched"}.</p>`,
  trail.notes.map((note) => html`<p class="quiet">${sentence(note)}</p>`),
  hiddenNote(),
];

/** @param {Answers["follow"]["messages"][number]} message */
function story({ found, explanation: { events, standings, notes } }) {
  const id = found.message.messageId || "(none)";
  const title = found.ending
    ? html`${id} ${badge("warn", words(found.ending.kind))}`
    : found.pending
      ? html`${pendingLink(found, [found])} ${badge("warn", "pending")}`
      : html`${messageLink(found, id)} at offset ${found.offset} of queue ${found.queue}`;
  return html`<section>
    <h2>${topicLink(found.topic)}: ${title}</h2>
    <ol class="timeline">
      ${events.map(step)}
    </ol>
    ${standings.map(
      (row) =>
        html`<p>
          ${groupLink(row.consumerGroup)} ${badge(row.state === "DONE" ? "good" : "warn", words(row.state))}
          ${sentence(row.reason)}
        </p>`,
    )}
    ${notes.map((note) => html`<p>${sentence(note)}</p>`)}
  </section>`;
}
