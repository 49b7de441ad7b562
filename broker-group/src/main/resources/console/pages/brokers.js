// Replicas, name servers and elections.
import { html } from "../lib/lit-html.js";
import { ask, call, session } from "../api.js";
import { age, amount, count, size, time, words } from "../format.js";
import { action, dialog } from "../forms.js";
import { alert, badge, card, findings, heading, pair, silentBrokers } from "../parts.js";
import { table } from "../table.js";
import { later } from "../later.js";
import { processTable } from "./servers.js";

const SHOWN_ELECTIONS = 30;

const STANDBY_LAG = {
  head: "Standby lag",
  value: (/** @type {Replica} */ row) => row.status?.lagMillis ?? 0,
  show: (/** @type {Replica} */ row) => age(row.status?.lagMillis ?? 0),
};

/** @type {Page} */
export function brokers() {
  const activity = later(() => ask("named-activity", { samples: true }));
  const processes = later(() => ask("processes"));
  return async () => {
    activity.update();
    processes.update();
    const health = await ask("health");
    const elections = () =>
      activity.value?.elections
        .slice(-SHOWN_ELECTIONS)
        .reverse()
        .map(
          (each) =>
            html`<li>
              <time>${time(each.timeMillis)}</time> ${
                each.leaderNode
                  ? html`<b>${each.leaderNode}</b> leads ${each.brokerGroup} in term ${each.term}`
                  : `${each.brokerGroup} has no leader`
              }
            </li>`,
        );
    return () => [
      heading("Brokers"),
      findings(
        health.findings.filter(
          (finding) =>
            finding.severity !== "NOTE" || health.replicas.some((replica) => replica.node === finding.subject),
        ),
      ),
      card("Replicas", replicaTable(health.replicas)),
      archiveCard(health.replicas),
      card(
        "Processes",
        alert(processes.error),
        processes.value ? [silentBrokers(processes.value), processTable(processes.value)] : "",
      ),
      pair(
        card(
          "Elections",
          alert(activity.error),
          html`<ol class="timeline">
            ${elections()}
          </ol>`,
        ),
        card(
          "Name servers",
          table("name servers", health.nameServers, "", [
            { head: "Address", value: (row) => row.address },
            {
              head: "State",
              value: (row) => String(row.reachable),
              show: (row) => (row.reachable ? badge("good", "answers") : badge("bad", "no answer")),
            },
          ]),
        ),
      ),
    ];
  };
}

/** @param {Replica[]} replicas */
function replicaTable(replicas) {
  const behind = (/** @type {Replica} */ { group, status }) =>
    Math.max(
      0,
      ...replicas
        .filter((other) => other.group === group)
        .map((other) => (other.status?.appliedIndex ?? 0) - (status?.appliedIndex ?? 0)),
    );
  return table("replicas", replicas, "No broker has reported to the name servers.", [
    { head: "Group", value: (row) => row.group },
    { head: "Node", value: (row) => row.node },
    {
      head: "Role",
      value: (row) => words(row.status?.role ?? ""),
      show: ({ status }) => (status?.role === "LEADER" ? html`<b>leader</b>` : words(status?.role ?? "")),
    },
    {
      head: "State",
      value: (row) => row.status?.reason ?? "no answer",
      show: ({ status }) =>
        !status
          ? badge("bad", "no answer")
          : status.ready
            ? badge("good", "ready")
            : badge("warn", status.reason || "not ready"),
    },
    { head: "Entries behind", value: behind, show: (row) => (row.status ? count(behind(row)) : "–") },
    ...(replicas.some((row) => row.status?.lagMillis !== undefined) ? [STANDBY_LAG] : []),
    {
      head: "Free disk",
      value: (row) => row.diskFreeBytes ?? 0,
      show: (row) => (row.diskFreeBytes === undefined ? "–" : size(row.diskFreeBytes)),
    },
    { head: "Address", value: (row) => row.status?.clientAddress ?? "" },
    { head: "Version", value: (row) => row.status?.softwareVersion ?? "" },
    {
      head: "Leadership",
      value: () => "",
      show: (row) =>
        session.mayTransfer && row.status?.role === "FOLLOWER" ? action("Transfer here", () => transfer(row)) : "",
    },
  ]);
}

/** @param {Archive} archive */
function archiveState({ url, lastError, damaged }) {
  if (damaged.length) return badge("bad", `${amount(damaged.length, "object")} damaged or missing`);
  if (!url) return badge("warn", "no archive.url");
  return lastError ? badge("warn", "unavailable") : badge("good", "no fault");
}

/** @param {Replica[]} replicas */
function archiveCard(replicas) {
  const rows = replicas.flatMap(({ group, node, status }) =>
    status?.archive ? [{ group, node, ...status.archive }] : [],
  );
  if (!rows.length) return "";
  return card(
    "Archive",
    table("archive", rows, "", [
      { head: "Group", value: (row) => row.group },
      { head: "Node", value: (row) => row.node },
      { head: "State", value: (row) => row.lastError, show: archiveState },
      { head: "Objects", value: (row) => row.objects, show: (row) => count(row.objects) },
      { head: "Size", value: (row) => row.storedBytes, show: (row) => size(row.storedBytes) },
      { head: "Size of messages", value: (row) => row.bodyBytes, show: (row) => size(row.bodyBytes) },
      { head: "Due", value: (row) => row.lagBytes, show: (row) => size(row.lagBytes) },
      { head: "Lag", value: (row) => row.lagMillis, show: (row) => age(row.lagMillis) },
      { head: "Store", value: (row) => row.url },
    ]),
  );
}

/** @param {Replica} replica */
function transfer({ group, node }) {
  dialog(`Let ${node} lead ${group}`, html`<p>Sends pause for a moment, and none fails.</p>`, "Transfer", async () => {
    await call("transfer", { group, node });
    return `${node} leads ${group}`;
  });
}
