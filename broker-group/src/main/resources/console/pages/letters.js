// What can be done with dead letters.
import { html } from "../lib/lit-html.js";
import { ask, call, session } from "../api.js";
import { DEAD_LETTERS, amount, originalTopic } from "../format.js";
import { action, dialog, field } from "../forms.js";

/** @typedef {"Redeliver" | "Discard" | "Resend"} Verb */

/** The actions that the user may take. @param {string} topic @returns {Promise<Verb[]>} */
export async function letterVerbs(topic) {
  if (!session.mayChange || !topic.startsWith(DEAD_LETTERS)) return [];
  const may = await ask("group-rights", { group: topic.slice(DEAD_LETTERS.length), topics: [] });
  const allowed = { Redeliver: may.update, Discard: may.delete, Resend: session.maySend };
  return /** @type {Verb[]} */ (["Redeliver", "Discard", "Resend"]).filter((verb) => allowed[verb]);
}

/**
 * @param {Verb} verb @param {Found[]} letters of one consumer group
 * @param {Baseline | undefined} baseline from before they were read
 */
export function onLetters(verb, letters, baseline, label = `${verb} ${letters.length} selected`) {
  const open = () => {
    const topics = [...new Set(letters.map((letter) => originalTopic(letter) || "a deleted topic"))];
    confirm(verb, letters[0].topic, letters.length, `They came from ${topics.join(", ")}.`, {
      ranges: letters.map(({ queue, offset }) => ({ queue, fromOffset: offset, toOffset: offset + 1 })),
      baseline,
    });
  };
  return action(label, open, { Redeliver: "primary", Discard: "bad", Resend: "" }[verb], letters.length > 0);
}

/** @param {Verb} verb @param {string} topic */
export const onAllLetters = (verb, topic) =>
  action(`${verb} all`, async () => {
    const baseline = await ask("baseline", { topic });
    const { ranges, count } = await ask("all-dead-letters", { topic });
    if (!count) throw new Error("There are no dead letters.");
    confirm(verb, topic, count, "These are all that the group has now, whatever this page shows.", {
      ranges,
      baseline,
    });
  });

/** @param {Verb} verb @param {string} topic @param {number} count @param {string} scope @param {object} selection */
function confirm(verb, topic, count, scope, selection) {
  const group = topic.slice(DEAD_LETTERS.length);
  const effects = {
    Redeliver: html`<p>${scope} <b>Only ${group}</b> gets them again, with all attempts. They leave this list.</p>`,
    Discard: html`<p>${scope} They are deleted. This cannot be undone.</p>`,
    Resend: [
      html`<p>${scope} <b>All consumer groups</b> of a topic receive the copies. The dead letters stay here.</p>`,
      field("To topic", "to", "", "the original topic of each"),
    ],
  };
  dialog(
    `${verb} ${amount(count, "dead letter")} of ${group}`,
    [effects[verb], html`<p class="quiet">The broker does the work, so you can leave this page.</p>`],
    verb,
    async ({ to }, id) => {
      await call(verb === "Resend" ? "resend" : "finish", {
        id,
        topic,
        to,
        redeliver: verb === "Redeliver",
        ...selection,
      });
    },
  );
}
