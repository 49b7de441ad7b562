// Bulk actions. They run on the broker, and every page shows their progress and result.
import { html } from "./lib/lit-html.js";
import { ask, call, reason, refresh, session } from "./api.js";
import { count } from "./format.js";
import { notify } from "./forms.js";
import { alert, badge, button, only, sentence } from "./parts.js";

const CLEAN_RESULTS = 2;
const LOST =
  "The broker does not know this job, so it may have restarted. These are the last known numbers. A repeat within ten minutes sends no second copies.";

/** @type {Job[]} */
let jobs = [];

/** Unfinished jobs that the broker does not have any more. @type {Job[]} */
let lost = [];

export async function loadJobs() {
  const now = await ask("jobs");
  const isMissing = (/** @type {Job} */ job) => !now.some(({ id }) => id === job.id);
  const missing = jobs.filter((job) => job.state !== "ENDED" && isMissing(job));
  lost = [...lost, ...missing.map((job) => ({ ...job, state: "ENDED", error: LOST }))].filter(isMissing);
  jobs = now;
}

/** A page loads its rows again when one more job has ended. */
export const endedJobs = () => jobs.filter((job) => job.state === "ENDED").map((job) => job.id);

/** Results that need no attention give way to newer ones. */
export function jobCards() {
  const isClean = (/** @type {Job} */ job) => job.state === "ENDED" && !job.error && !job.left && !job.gone;
  const older = jobs.filter(isClean).slice(0, -CLEAN_RESULTS);
  const ended = jobs.filter((job) => job.state === "ENDED");
  const dismissAll = async () => {
    for (const { id } of ended) await call("dismiss-job", { id }).catch((failure) => notify(reason(failure)));
    refresh();
  };
  return [
    [...lost, ...jobs].filter((job) => !older.includes(job)).map(jobCard),
    only(
      session.mayChange && ended.length > CLEAN_RESULTS,
      html`<p>${button(`Dismiss all ${ended.length} results`, dismissAll)}</p>`,
    ),
  ];
}

/** @param {Job} job */
function jobCard(job) {
  const { id, title, state, total, done, duplicates, gone, failed, left, error } = job;
  const ended = state === "ENDED";
  const numbers = [
    `${count(done)} of ${count(total)} done`,
    duplicates && `${count(duplicates)} skipped as done in the last ten minutes`,
    gone && `${count(gone)} deleted meanwhile, or not readable for you`,
    failed && `${count(failed)} failed`,
    ended && left && `${count(left)} left`,
  ];
  const isLost = lost.includes(job);
  const end = async () => {
    if (!isLost) await call(ended ? "dismiss-job" : "stop-job", { id }).catch((failure) => notify(reason(failure)));
    lost = lost.filter((other) => other !== job);
    refresh();
  };
  return html`<section class="job" aria-label=${title}>
    <div class="row">
      <b>${title}</b> ${verdict(job)}
      <span class="grow">${numbers.filter(Boolean).join(", ")}</span>
      ${only(!ended, html`<progress max=${total} value=${total - left}></progress>`)}
      ${only(session.mayChange || isLost, button(ended ? "Dismiss" : "Stop", end))}
    </div>
    ${error && alert(sentence(error))}
  </section>`;
}

/** @param {Job} job */
function verdict({ state, left, gone, error }) {
  if (state !== "ENDED") return badge("quiet", state.toLowerCase());
  if (error) return badge("bad", "incomplete");
  return left ? badge("warn", "stopped") : gone ? badge("warn", "not all found") : badge("good", "finished");
}
