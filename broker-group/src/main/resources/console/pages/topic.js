// One topic, and the changes of topics.
import { html } from "../lib/lit-html.js";
import { ask, call, newMessageId, parse } from "../api.js";
import { base64Of, count, duration, size, sum, words } from "../format.js";
import { choice, confirmDeletion, dialog, field } from "../forms.js";
import { action, address, button, card, figures, heading, missingGroups, pair } from "../parts.js";
import { livePlot } from "../plot.js";
import { table } from "../table.js";
import { backlogTable } from "./backlogs.js";

/** @type {Page} */
export function topic({ topic }) {
  const rates = livePlot("Stored", "Consumed");
  return async () => {
    const [{ topic: settings, queues }, activity] = await Promise.all([ask("topic", { topic }), ask("activity")]);
    const backlogs = activity.backlogs.filter((row) => row.topic === topic);
    const stored = activity.topics.find((row) => row.topic === topic)?.storedPerSecond ?? 0;
    const course = rates(
      stored,
      sum(backlogs, (row) => row.consumedPerSecond),
    );
    const remove = () =>
      confirmDeletion(topic, "All its messages are deleted.", () => call("delete-topic", { topic }), "topics");
    return () => [
      heading(
        topic,
        button("Browse messages", () => (location.hash = address("messages", { topic }))),
        action("Send message", () => send(topic)),
        action("Settings", () => alter(settings)),
        action("Delete", remove, "bad"),
      ),
      missingGroups(activity),
      figures({
        Messages: count(sum(queues, (row) => row.endOffset - row.firstOffset)),
        "Stored/s": count(stored),
        Type: words(settings.type),
        Retention: duration(settings.retentionMillis) || "unlimited",
        "Size of a queue": settings.retentionBytes ? size(settings.retentionBytes) : "unlimited",
      }),
      card("Consumer groups", backlogTable(activity, backlogs, "No group consumes this topic.")),
      pair(
        card("Messages per second, live", course),
        card(
          "Queues",
          table("queues", queues, "No queue answers.", [
            {
              head: "Queue",
              value: (row) => String(row.queue),
              show: ({ queue }) => html`<a href=${address("messages", { topic, queue })}>Queue ${queue}</a>`,
            },
            { head: "Broker group", value: (row) => row.brokerGroup },
            { head: "First offset", value: (row) => row.firstOffset },
            { head: "End offset", value: (row) => row.endOffset },
          ]),
        ),
      ),
    ];
  };
}

/** @param {number | string} queues */
const limitFields = (queues, millis = 0, bytes = 0) => [
  field("Queues", "queues", queues, "4, or one for each broker group"),
  field("Retention", "time", duration(millis), "unlimited, or for example 3d"),
  field("Size of a queue", "bytes", bytes || "", "unlimited, or for example 10GiB"),
];

/** @param {Fields} fields */
const limits = async (fields) => ({
  queues: fields.queues || undefined,
  retentionMillis: await parse("duration", fields.time),
  retentionBytes: await parse("size", fields.bytes),
});

export function createTopic() {
  dialog(
    "Create a topic",
    [
      field("Name", "topic"),
      choice("Type", "type", ["normal", "fifo", "delay", "transaction", "priority", "mixed"]),
      limitFields(""),
    ],
    "Create",
    async (fields) => {
      await call("create-topic", {
        settings: { topic: fields.topic, type: fields.type.toUpperCase(), ...(await limits(fields)) },
      });
      location.hash = address("topic", { topic: fields.topic });
    },
  );
}

/** @param {TopicSettings} now */
function alter(now) {
  const queues = String(now.spread?.heads.length ?? now.queues);
  const warning = html`<p class="quiet">
    Queues can only be added, and keys then move between them. A lower limit deletes messages.
  </p>`;
  dialog(
    `Settings of ${now.topic}`,
    [limitFields(queues, now.retentionMillis, now.retentionBytes), warning],
    "Save",
    async (fields) => {
      await call("alter-topic", {
        settings: {
          topic: now.topic,
          ...(await limits({ ...fields, queues: fields.queues === queues ? "" : fields.queues })),
        },
      });
      return "Saved";
    },
  );
}

/** @param {string} topic */
function send(topic) {
  const messageId = newMessageId();
  dialog(
    `Send to ${topic}`,
    [
      html`<label>Body<textarea name="body" rows="6"></textarea></label>`,
      field("Key", "key"),
      field("Tag", "tag"),
      field("Message group", "messageGroup"),
    ],
    "Send",
    async ({ body, key, tag, messageGroup }) => {
      await call("send", {
        topic,
        message: { messageId, keys: key ? [key] : [], tag, messageGroup, body: base64Of(body) },
      });
      return `Sent as ${messageId}`;
    },
  );
}
