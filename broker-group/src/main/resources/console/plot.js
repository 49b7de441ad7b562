// Plots over time. The second line is dashed, so that the lines differ without colour.
import { html } from "./lib/lit-html.js";
import uPlot from "./lib/uplot.js";
import { count } from "./format.js";

const HEIGHT = 190;
const LEAST_MILLIS = 60_000;
const COMPACT = new Intl.NumberFormat("en", { notation: "compact" });

// These colours suit both themes.
const LINES = [
  { stroke: "#1598ad", fill: "#1598ad22" },
  { stroke: "#d9822b", dash: [6, 4] },
];
const AXIS = { stroke: "#7b8a99", grid: { stroke: "#7b8a9926", width: 1 }, ticks: { show: false } };

/** @param {number | null} millis */
const clock = (millis) => (millis === null ? "now" : new Date(millis).toLocaleTimeString("sv"));

class TimePlot extends HTMLElement {
  /** @type {string[]} */
  labels = [];
  /** @type {uPlot.AlignedData} */
  #data = [[]];
  /** @type {uPlot | undefined} */
  #plot;
  #resize = new ResizeObserver(() => this.#plot?.setSize({ width: this.clientWidth, height: HEIGHT }));

  /** @param {number[][]} points each the time, and a value for each label */
  set points(points) {
    this.#data = [points.map((point) => point[0]), ...this.labels.map((_, i) => points.map((point) => point[i + 1]))];
    this.#plot?.setData(this.#data);
  }

  connectedCallback() {
    /** @type {uPlot.Series[]} */
    const lines = this.labels.map((label, i) => ({
      ...LINES[i],
      label,
      width: 2,
      points: { size: 4 },
      value: (_, value) => count(value ?? this.#data[i + 1].at(-1) ?? 0),
    }));
    this.#plot = new uPlot(
      {
        width: this.clientWidth,
        height: HEIGHT,
        ms: 1,
        legend: { markers: { dash: (_, line) => (line === 2 ? "dashed" : "solid") } },
        cursor: { y: false, drag: { x: false } },
        scales: { x: { range: () => this.#times() }, y: { range: (_, __, most) => [0, Math.max(1, most * 1.1)] } },
        axes: [
          { ...AXIS, size: 30, space: 80, values: (_, ticks) => ticks.map(clock) },
          { ...AXIS, values: (_, ticks) => ticks.map(COMPACT.format) },
        ],
        series: [{ value: (_, millis) => clock(millis) }, ...lines],
      },
      this.#data,
      this,
    );
    this.#resize.observe(this);
  }

  /** @returns {[number, number]} */
  #times() {
    const last = this.#data[0].at(-1) ?? Date.now();
    return [Math.min(this.#data[0][0] ?? last, last - LEAST_MILLIS), last];
  }

  disconnectedCallback() {
    this.#resize.disconnect();
    this.#plot?.destroy();
  }
}
customElements.define("time-plot", TimePlot);

/** @param {string[]} labels @param {number[][]} points */
export const plot = (labels, points) =>
  html`<time-plot
    role="img"
    aria-label="${labels.join(" and ")} over time"
    .labels=${labels}
    .points=${points}
  ></time-plot>`;
