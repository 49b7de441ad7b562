// The pages that are one list.
import { html } from "../lib/lit-html.js";
import { ask, session } from "../api.js";
import { DEAD_LETTERS, atLeast, ownTopics, sum, topicSize, words } from "../format.js";
import { action } from "../forms.js";
import { address, card, heading, missingGroups, only, topicLink } from "../parts.js";
import { table } from "../table.js";
import { backlogTable } from "./backlogs.js";
import { createGroup } from "./group.js";
import { createTopic, pendingCount } from "./topic.js";

/** @type {(view: (activity: Activity) => unknown) => Page} */
const ofActivity = (view) => () => async () => {
  const activity = await ask("activity");
  return () => [missingGroups(activity), view(activity)];
};

export const topics = ofActivity((activity) => {
  const backlogs = Map.groupBy(activity.backlogs, (row) => row.topic);
  return [
    heading("Topics", only(session.mayCreateTopic, action("Create topic", createTopic, "primary"))),
    card(
      "",
      table("topics", ownTopics(activity), "There are no topics yet.", [
        { head: "Topic", value: (row) => row.topic, show: (row) => topicLink(row.topic) },
        { head: "Type", value: (row) => words(row.type) },
        { head: "Queues", value: (row) => row.queues },
        { head: "Messages", value: (row) => row.messages },
        { head: "Size", value: (row) => row.bytes, show: (row) => topicSize(row) },
        { head: "Pending", value: (row) => row.delayed + row.half, show: (row) => pendingCount(row) },
        { head: "Stored/s", value: (row) => row.storedPerSecond },
        { head: "Groups", value: (row) => backlogs.get(row.topic)?.length ?? 0 },
        { head: "Lag", value: (row) => sum(backlogs.get(row.topic) ?? [], (backlog) => backlog.lag) },
      ]),
    ),
  ];
});

export const groups = ofActivity((activity) => {
  const used = new Set(activity.backlogs.map((row) => row.consumerGroup));
  const unused = activity.consumerGroups
    .filter((row) => !used.has(row.consumerGroup))
    .map(({ consumerGroup }) => ({
      consumerGroup,
      topic: "",
      lag: 0,
      lagMillis: 0,
      inFlight: 0,
      consumedPerSecond: 0,
      members: 0,
      expired: 0,
      trend: "",
      minuteStoredPerSecond: 0,
      minuteConsumedPerSecond: 0,
      catchUpMillis: 0,
    }));
  return [
    heading("Consumer groups", only(session.mayCreateGroup, action("Create group", createGroup, "primary"))),
    card(
      "",
      backlogTable(
        activity,
        [...activity.backlogs, ...unused],
        "There are no groups yet. A consumer creates its group when it connects.",
      ),
    ),
  ];
});

export const deadLetters = ofActivity((activity) => {
  const rows = activity.topics.filter((row) => row.topic.startsWith(DEAD_LETTERS));
  return [
    heading("Dead letters"),
    card(
      "",
      table("dead letters", rows, "No message has used up its attempts.", [
        {
          head: "Consumer group",
          value: (row) => row.topic,
          show: ({ topic }) => html`<a href=${address("messages", { topic })}>${topic.slice(DEAD_LETTERS.length)}</a>`,
        },
        { head: "Dead letters", value: (row) => row.messages },
        { head: "Size", value: (row) => row.bytes, show: (row) => topicSize(row) },
        { head: "New/s", value: (row) => row.storedPerSecond },
      ]),
    ),
  ];
});

export const pending = ofActivity((activity) => [
  heading("Delayed and pending"),
  card(
    "",
    table(
      "pending messages",
      activity.topics.filter((row) => row.delayed + row.half),
      "No message waits for its time or its transaction.",
      [
        {
          head: "Topic",
          value: (row) => row.topic,
          show: ({ topic }) => html`<a href=${address("messages", { topic, pending: "yes" })}>${topic}</a>`,
        },
        { head: "Delayed", value: (row) => row.delayed, show: (row) => atLeast(row, row.delayed) },
        { head: "Undecided transactions", value: (row) => row.half, show: (row) => atLeast(row, row.half) },
      ],
    ),
  ),
]);
