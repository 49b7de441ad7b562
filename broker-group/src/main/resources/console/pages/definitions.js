// Topics, consumer groups, users, rules and quotas as a file.
import { html } from "../lib/lit-html.js";
import { ask, call, reason, redraw, session } from "../api.js";
import { download } from "../export.js";
import { amount } from "../format.js";
import { action, notify } from "../forms.js";
import { alert, badge, button, card, heading, only, sentence } from "../parts.js";
import { table } from "../table.js";

/** The broker refuses larger requests. */
const MAX_FILE_BYTES = 256 << 10;
const EXAMPLE = '{"topic":"orders","queues":8,"retention":"7d"}\n{"group":"billing","kind":"lease","max_attempts":5}';

/** @type {Column<Fields>[]} */
const COLUMNS = [
  {
    head: "Action",
    value: (row) => row.action,
    show: (row) => badge(row.action === "conflict" ? "bad" : row.action === "create" ? "good" : "warn", row.action),
  },
  { head: "Kind", value: (row) => row.kind },
  { head: "Name", value: (row) => row.name },
  {
    head: "Details",
    value: (row) => row.details,
    show: (row) => html`<div class="wraps">${sentence(row.details)}</div>`,
  },
];

/** @param {string} title @param {unknown[]} content */
const spaced = (title, ...content) => card(title, html`<div class="stack">${content}</div>`);

/** UTF-8, or UTF-16 with a byte-order mark. @param {File} file */
async function textOfFile(file) {
  if (file.size > MAX_FILE_BYTES) throw new Error("The file is larger than 256 KiB. Use keelmq definitions apply.");
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8";
  return new TextDecoder(encoding).decode(bytes);
}

/** @type {Page} */
export function definitions() {
  let file = "";
  let problem = "";
  let busy = false;
  /** @type {Answers["preview-definitions"] | undefined} */
  let plan;

  /** @param {() => Promise<void>} work */
  async function run(work) {
    if (busy) return;
    [busy, problem] = [true, ""];
    redraw();
    try {
      await work();
    } catch (failure) {
      problem = reason(failure);
    }
    busy = false;
    redraw();
  }

  async function save() {
    const { lines, warnings } = await ask("definitions");
    download(
      "definitions.jsonl",
      lines.map((line) => `${line}\n`),
    );
    problem = warnings.map((warning) => `In the export, ${warning}.`).join(" ");
  }

  async function preview() {
    plan = undefined;
    plan = await ask("preview-definitions", { file });
  }

  /** @param {Answers["preview-definitions"]} seen */
  async function apply({ mark, changes }) {
    plan = undefined;
    await call("apply-definitions", { file, mark });
    notify(`Made ${amount(changes.length, "change")}`);
    await preview();
  }

  /** @param {Event & { target: HTMLInputElement }} event */
  const choose = ({ target }) =>
    run(async () => {
      const [chosen] = target.files ?? [];
      // Otherwise the same file cannot be chosen again after an edit.
      target.value = "";
      if (!chosen) return;
      plan = undefined;
      file = await textOfFile(chosen);
      await preview();
    });

  /** @param {Event & { target: HTMLTextAreaElement }} event */
  function edit({ target }) {
    [file, plan] = [target.value, undefined];
    redraw();
  }

  /** @param {Answers["preview-definitions"]} seen */
  function result(seen) {
    const { changes, conflicts, skipped, unchanged } = seen;
    return spaced(
      "Preview",
      html`<p>
        ${`${amount(changes.length, "change")}, ${amount(conflicts.length, "conflict")}, ${unchanged} unchanged.`}
      </p>`,
      alert(only(conflicts.length, "Nothing can be applied until the conflicts are resolved.")),
      table("definitions", [...conflicts, ...skipped, ...changes], "The cluster matches the file.", COLUMNS),
      only(
        changes.length && !conflicts.length && session.mayDefine,
        html`<p>
          ${action(`Apply ${amount(changes.length, "change")}`, () => run(() => apply(seen)), "primary", !busy)}
        </p>`,
      ),
    );
  }

  return async () => () => [
    heading(
      "Definitions",
      button("Export", () => run(save)),
    ),
    alert(problem),
    spaced(
      "Apply a file",
      html`<p class="quiet">
          A file creates and changes topics, consumer groups, users, rules and quotas. It replaces no secret, and
          deletes nothing.
        </p>
        <label>File<input type="file" @change=${choose} /></label>
        <label
          >Or paste its lines<textarea
            rows="10"
            spellcheck="false"
            placeholder=${EXAMPLE}
            ?readonly=${busy}
            .value=${file}
            @input=${edit}
          ></textarea>
        </label>
        <p>${button(busy ? "Working…" : "Preview", () => run(preview))}</p>`,
    ),
    plan ? result(plan) : "",
  ];
}
