// One consumer group, and the changes of groups.
import { html } from "../lib/lit-html.js";
import { ask, call, parse } from "../api.js";
import { DEAD_LETTERS, age, count, duration, sum, words } from "../format.js";
import { choice, confirmDeletion, dialog, field } from "../forms.js";
import { action, address, card, figures, findings, heading, messageLink, topicLink } from "../parts.js";
import { livePlot } from "../plot.js";
import { table } from "../table.js";
import { later } from "../later.js";

/** @type {Page} */
export function group({ group }) {
  const lags = livePlot("Lag", "In flight");
  const health = later(() => ask("health"));
  return async () => {
    health.update();
    const [{ consumerGroup: settings, queues, members }, activity] = await Promise.all([
      ask("group", { group }),
      ask("activity"),
    ]);
    const backlogs = activity.backlogs.filter((row) => row.consumerGroup === group);
    const lag = sum(backlogs, (row) => row.lag);
    const course = lags(
      lag,
      sum(backlogs, (row) => row.inFlight),
    );
    const dead = activity.topics.find((row) => row.topic === DEAD_LETTERS + group);
    const leases = settings.kind === "LEASE";
    const remove = () =>
      confirmDeletion(group, "Its progress is lost.", () => call("delete-group", { group }), "groups");
    return () => [
      heading(
        group,
        queues.length
          ? action("Reset", () =>
              reset(
                group,
                backlogs.map((row) => row.topic),
              ),
            )
          : "",
        leases ? action("Settings", () => alter(settings)) : "",
        action("Delete", remove, "bad"),
      ),
      figures({
        Lag: count(lag),
        Oldest: age(Math.max(0, ...backlogs.map((row) => row.lagMillis))),
        "Consumed/s": count(sum(backlogs, (row) => row.consumedPerSecond)),
        "Dead letters": dead
          ? html`<a href=${address("messages", { topic: dead.topic })}>${count(dead.messages)}</a>`
          : 0,
        Kind: settings.fifo ? "FIFO" : words(settings.kind),
        Attempts: leases ? settings.maxAttempts : "–",
      }),
      findings(health.value?.findings.filter((finding) => finding.subject === group) ?? []),
      card(
        "Members",
        table(
          "members",
          members,
          leases ? "No consumer is connected." : "Readers of an offset group do not register.",
          [
            { head: "Client", value: (row) => row.clientId },
            { head: "Topic", value: (row) => row.topic },
            { head: "Filter", value: (row) => row.filter },
            { head: "Language", value: (row) => words(row.details?.language ?? "") },
            { head: "Version", value: (row) => row.details?.version ?? "" },
            { head: "Address", value: (row) => row.details?.address ?? "" },
          ],
        ),
      ),
      card("Queues", queueTable(queues)),
      card("Lag, live", course),
    ];
  };
}

/** An offset group has no cursor. @param {Progress} row */
const lagOf = (row) =>
  Math.max(0, row.endOffset - Math.max(row.cursorOffset, row.committedOffset)) +
  row.leased +
  row.ready +
  row.blocked +
  row.waiting;

/** @param {Progress[]} queues */
const queueTable = (queues) =>
  table("queues", queues, "The group has not consumed a topic yet.", [
    { head: "Topic", value: (row) => row.topic, show: (row) => topicLink(row.topic) },
    { head: "Queue", value: (row) => row.queue },
    { head: "Lag", value: lagOf },
    { head: "In flight", value: (row) => row.leased },
    { head: "Blocked", value: (row) => row.blocked },
    { head: "Filtered out", value: (row) => row.skipped + row.unclaimed },
    {
      head: "Oldest open message",
      value: (row) => row.committedOffset,
      show: (row) =>
        lagOf(row) ? messageLink({ ...row, offset: row.committedOffset }, `offset ${row.committedOffset}`) : "–",
    },
    { head: "End offset", value: (row) => row.endOffset },
  ]);

/** @param {number} attempts @param {number[]} delays */
const retryFields = (attempts, delays) => [
  field("Attempts", "maxAttempts", attempts),
  field("Retry delays", "delays", delays.map(duration).join(", "), "the clients' default, or for example 5s, 1m, 10m"),
];

/** @param {string} text */
async function parseDelays(text) {
  const delays = [];
  for (const part of text.split(",").filter((part) => part.trim())) delays.push(await parse("duration", part));
  return delays;
}

export function createGroup() {
  dialog(
    "Create a consumer group",
    [
      field("Name", "group"),
      choice("Order", "order", ["any", "FIFO"]),
      choice("Begin at", "from", ["earliest", "latest"]),
      retryFields(17, []),
    ],
    "Create",
    async ({ group, order, from, maxAttempts, delays }) => {
      await call("create-group", {
        settings: {
          consumerGroup: group,
          kind: "LEASE",
          fifo: order === "FIFO",
          fromLatest: from === "latest",
          maxAttempts,
          retryDelaysMillis: await parseDelays(delays),
        },
      });
      location.hash = address("group", { group });
    },
  );
}

/** @param {GroupSettings} now */
function alter(now) {
  dialog(
    `Settings of ${now.consumerGroup}`,
    retryFields(now.maxAttempts, now.retryDelaysMillis),
    "Save",
    async ({ maxAttempts, delays }) => {
      await call("alter-group", {
        settings: { consumerGroup: now.consumerGroup, maxAttempts, retryDelays: { millis: await parseDelays(delays) } },
      });
      return "Saved";
    },
  );
}

/** @param {string} group @param {string[]} topics */
function reset(group, topics) {
  dialog(
    `Reset ${group}`,
    [choice("Topic", "topic", topics), field("To", "to", "", "earliest, latest, -10m or 2026-01-31 12:00")],
    "Preview",
    async ({ topic, to }) => {
      if (!to.trim()) throw new Error("Give earliest, latest or a time.");
      const millis = to === "earliest" ? 1 : to === "latest" ? Number.MAX_SAFE_INTEGER : await parse("time", to);
      // A search of no time at all ends at the offsets of that moment.
      const { position } = await ask("find", { search: { topic, fromMillis: millis, toMillis: millis } });
      const rows = (await ask("group", { group })).queues
        .filter((row) => row.topic === topic)
        .map((row) => ({ ...row, target: position?.offsets[row.queue] ?? row.committedOffset }));
      const lines = rows.map(
        (row) =>
          html`<tr>
            ${[row.queue, row.committedOffset, row.target, lagOf(row), row.endOffset - row.target].map(
              (value) => html`<td>${count(value)}</td>`,
            )}
          </tr>`,
      );
      const preview = html`<p>
          The lag goes from <b>${count(sum(rows, lagOf))}</b> to
          <b>${count(sum(rows, (row) => row.endOffset - row.target))}</b>. Messages before the new offsets are skipped,
          and all others are delivered, also those that were consumed.
        </p>
        <div class="scroll">
          <table>
            <tr>
              ${["Queue", "Offset", "New offset", "Lag", "New lag"].map((head) => html`<th>${head}</th>`)}
            </tr>
            ${lines}
          </table>
        </div>`;
      dialog(`Reset ${group} in ${topic}`, preview, "Reset", async () => {
        await call("reset", { group, topic, position });
        return "The group was reset";
      });
    },
  );
}
