// Tables that sort, filter and page in the browser.
import { html } from "./lib/lit-html.js";
import { redraw } from "./api.js";
import { count } from "./format.js";

const PAGE_ROWS = 50;
const ROWS_WITHOUT_TOOLS = 10;
const COLLATOR = new Intl.Collator("en", { numeric: true });

/** What the operator chose, by the name of the table. @type {Map<string, { filter: string, sort: number, sign: number, page: number, checked: Set<string> }>} */
const choices = new Map();
addEventListener("hashchange", () => choices.clear());

/**
 * @template Row
 * @param {string} name @param {Row[]} rows @param {string} empty shown without rows
 * @param {Column<Row>[]} columns
 * @param {Checking<Row>} [checking] gives the rows check boxes
 */
export function table(name, rows, empty, columns, checking) {
  if (!rows.length) return html`<p class="empty">${empty}</p>`;
  const chosen = choices.get(name) ?? { filter: "", sort: -1, sign: 1, page: 0, checked: new Set() };
  const choose = (/** @type {Partial<typeof chosen>} */ change) => {
    choices.set(name, { ...chosen, page: 0, ...change });
    redraw();
  };
  const kinds = columns.map((column) => typeof column.value(rows[0]));
  const filter = chosen.filter.toLowerCase();
  const matching = rows.filter((row) =>
    columns.some((column) => String(column.value(row)).toLowerCase().includes(filter)),
  );
  const sorted = columns[chosen.sort];
  if (sorted) matching.sort((a, b) => chosen.sign * compare(sorted.value(a), sorted.value(b)));
  const lastPage = Math.max(0, Math.ceil(matching.length / PAGE_ROWS) - 1);
  const page = Math.min(chosen.page, lastPage);
  const shown = matching.slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS);

  // A row that the filter or the page hides is not selected, whatever its box had.
  const key = checking?.key ?? String;
  const selected = shown.filter((row) => chosen.checked.has(key(row)));
  /** @type {(label: string, some: Row[]) => unknown} */
  const box = (label, some) => {
    const isChecked = some.length > 0 && some.every((row) => selected.includes(row));
    const next = isChecked ? selected.filter((row) => !some.includes(row)) : [...selected, ...some];
    const toggle = () => choose({ page, checked: new Set(next.map(key)) });
    return html`<input type="checkbox" aria-label=${label} .checked=${isChecked} @change=${toggle} />`;
  };

  const tools = html`<div class="row tools">
    <input
      class="grow"
      type="search"
      placeholder="Filter (press /)"
      aria-label="Filter ${name}"
      .value=${chosen.filter}
      @input=${(/** @type {{ target: HTMLInputElement }} */ event) => choose({ filter: event.target.value })}
    />
    <span class="quiet"
      >${count(matching.length)} of
      ${count(rows.length)}${lastPage ? `, page ${page + 1} of ${lastPage + 1}` : ""}</span
    >
    ${lastPage
      ? html`<button ?disabled=${page === 0} @click=${() => choose({ page: page - 1 })}>Previous</button>
          <button ?disabled=${page === lastPage} @click=${() => choose({ page: page + 1 })}>Next</button>`
      : ""}
  </div>`;
  const heads = columns.map((column, i) => {
    const [order, arrow] =
      i !== chosen.sort ? ["none", ""] : chosen.sign > 0 ? ["ascending", " ↑"] : ["descending", " ↓"];
    const sign = i === chosen.sort ? -chosen.sign : kinds[i] === "number" ? -1 : 1;
    return html`<th class=${kinds[i]} aria-sort=${order}>
      <button @click=${() => choose({ sort: i, sign })}>${column.head}${arrow}</button>
    </th>`;
  });
  const lines = shown.map(
    (row) =>
      html`<tr>
        ${checking && html`<td>${box(`Select ${key(row)}`, [row])}</td>`}
        ${columns.map(
          (column, i) =>
            html`<td class=${column.narrow ? "narrow" : kinds[i]} title=${column.narrow ? column.value(row) : ""}>
              ${column.show ? column.show(row) : plain(column.value(row))}
            </td>`,
        )}
      </tr>`,
  );
  return html`${rows.length > ROWS_WITHOUT_TOOLS || filter ? tools : ""}
    ${checking && html`<div class="row tools">${checking.actions(selected)}</div>`}
    <div class="scroll">
      <table aria-label=${name}>
        <thead>
          <tr>
            ${checking && html`<th>${box("Select all rows shown", shown)}</th>`} ${heads}
          </tr>
        </thead>
        <tbody>
          ${lines}
        </tbody>
      </table>
    </div>`;
}

/** @param {string | number} a @param {string | number} b */
const compare = (a, b) => (typeof a === "number" ? a - Number(b) : COLLATOR.compare(a, String(b)));

/** @param {string | number} value */
const plain = (value) => (typeof value === "number" ? count(value) : value);
