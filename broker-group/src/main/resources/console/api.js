// Calls to the broker.
import { withDurations } from "./format.js";

export const session = {
  node: "",
  user: "",
  mayChange: false,
  seesCluster: false,
  isSuper: false,
  mayTransfer: false,
  mayCreateTopic: false,
  mayCreateGroup: false,
  mayDefine: false,
  maySend: false,
  needsLogin: false,
  paused: false,
};

const ROWS_PER_MILLI = 5;
let restsUntil = 0;
addEventListener("hashchange", () => (restsUntil = 0));

/** The broker reads all topics and groups for a list, so the periodic refresh pauses after many. */
export const isResting = () => performance.now() < restsUntil;

/** Draws the page again from the data that it has. */
export const redraw = () => dispatchEvent(new Event("redraw"));

/** Loads the page's data again. */
export const refresh = () => dispatchEvent(new Event("refresh"));

/** Typed texts go to the broker as they are, with the zone of times among them. @param {string} name @param {object} given */
export async function call(name, given) {
  const response = await fetch(`api/${name}`, {
    method: "POST",
    headers: { "X-KeelMQ-Session": localStorage.getItem("session") ?? "none" },
    body: JSON.stringify({ ...given, zone: Intl.DateTimeFormat().resolvedOptions().timeZone }),
  }).catch(() => {
    throw new Error("The broker does not answer. Every other broker has this console too.");
  });
  const answer = await response.json();
  session.needsLogin ||= response.status === 401;
  if (!response.ok) throw new Error(withDurations(answer.error), { cause: response.status });
  if (name === "activity" && !("once" in given)) {
    const rows = answer.totals.topics + answer.totals.consumerGroups;
    restsUntil = performance.now() + rows / ROWS_PER_MILLI;
  }
  return answer;
}

/** @type {<Name extends keyof Answers>(name: Name, given?: object) => Promise<Answers[Name]>} */
export const ask = (name, given = {}) => call(name, given);

/** @param {unknown} failure */
export const reason = (failure) => (failure instanceof Error ? failure.message : String(failure));

/** @param {unknown} failure */
export const isForbidden = (failure) => failure instanceof Error && failure.cause === 403;

/** Whether the request itself is at fault, so that a repeat cannot help. @param {unknown} failure */
export const isRefused = (failure) => failure instanceof Error && failure.cause === 400;

export const newMessageId = () =>
  `console-${[...crypto.getRandomValues(new Uint32Array(3))].map((part) => part.toString(36)).join("")}`;
