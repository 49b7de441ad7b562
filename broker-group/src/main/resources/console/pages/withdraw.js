// Parking or skipping one message for one consumer group.
import { html } from "../lib/lit-html.js";
import { ask, call, session } from "../api.js";
import { DEAD_LETTERS } from "../format.js";
import { action, dialog, field } from "../forms.js";
import { only } from "../parts.js";

const FINISHED = ["DONE", "FILTERED", "DEAD_LETTERED"];

/**
 * A column with buttons for the groups that have yet to finish a message, as far as the user may change them.
 * @param {Found} found @param {Answers["explain"]["standings"]} standings
 */
export async function withdrawalColumn(found, standings) {
  const { topic } = found;
  const open = session.mayChange && !found.pending ? standings.filter(({ state }) => !FINISHED.includes(state)) : [];
  const rights = await Promise.all(
    open.map((row) => ask("group-rights", { group: row.consumerGroup, topics: [{ topic }] })),
  );
  const allowed = open.filter((_, i) => rights[i].resetTopics.length).map((row) => row.consumerGroup);
  const show = (/** @type {{ consumerGroup: string }} */ { consumerGroup: group }) =>
    only(allowed.includes(group), [
      only(
        !topic.startsWith(DEAD_LETTERS),
        action("Park", () => withdraw("Park", group, found)),
      ),
      action("Skip", () => withdraw("Skip", group, found), "bad"),
    ]);
  return allowed.length ? [{ head: "Change", value: () => "", show }] : [];
}

/** @param {"Park" | "Skip"} verb @param {string} group @param {Found} found */
async function withdraw(verb, group, { topic, queue, offset, storedMillis }) {
  const baseline = await ask("baseline", { topic });
  const search = await ask("search", { topic, queue: String(queue), offset: String(offset) });
  const [stored] = (await ask("find", { search: { ...search, max: 1, maxBodyBytes: 0 } })).messages;
  if (stored?.storedMillis !== storedMillis) throw new Error("The topic does not have this message any more.");
  const park = verb === "Park";
  const fate = park ? "It becomes a dead letter, which you can redeliver." : "The group never gets it.";
  const content = [
    html`<p>${fate} The messages behind it are delivered. <b>Only ${group}</b> is affected.</p>`,
    html`<p class="quiet">A consumer that already has the message may still process it.</p>`,
    field("Reason", "reason", "", "up to 200 characters"),
  ];
  dialog(`${verb} the message for ${group}`, content, verb, async ({ reason }) => {
    await call("withdraw", { group, topic, queue, offset, reason, park, baseline });
    return park ? "Parked" : "Skipped";
  });
}
