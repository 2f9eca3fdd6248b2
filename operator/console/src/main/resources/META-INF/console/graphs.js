import { html, nothing } from './lit-html/lit-html.js';
import uPlot from './uplot/uPlot.esm.js';
import { choice, foreign, head, notice } from './parts.js';
import { Query } from './query.js';
import { resource } from './route.js';
import { amount, bytes, duration, span } from './words.js';

const HEIGHT = 170;
const SPANS = { 3600: 'Last hour', 900: 'Last 15 minutes', 300: 'Last 5 minutes' };

/** A history that has just begun is drawn over this many seconds. */
const SHORTEST = 120;

const percent = (share) => `${amount(100 * share)}%`;
const size = (value) => bytes(Math.round(value));

/** A series is its label, its field in a point, the name of its colour, and whether it is dashed. */
const GRAPHS = [
  { title: 'Requests per second', format: amount, series: [['Reads', 'reads', 'accent'], ['Writes', 'writes', 'warn'], ['Failed', 'errors', 'bad', true]] },
  {
    title: 'Latency',
    format: duration,
    dots: true,
    series: [
      ['Read p99', 'readP99Seconds', 'accent'],
      ['Read mean', 'readMeanSeconds', 'accent', true],
      ['Write p99', 'writeP99Seconds', 'warn'],
      ['Write mean', 'writeMeanSeconds', 'warn', true],
    ],
  },
  { title: 'Slowest disk and link', format: duration, dots: true, series: [['WAL fsync p99', 'fsyncP99Seconds', 'accent'], ['Peer round trip p99', 'roundTripP99Seconds', 'warn']] },
  { title: 'Most paused member', format: percent, series: [['CPU throttling', 'throttledShare', 'accent'], ['Garbage collection', 'gcShare', 'warn']] },
  { title: 'Database size', format: size, binary: true, series: [['Total', 'databaseBytes', 'accent'], ['In use', 'inUseBytes', 'warn', true]] },
  { title: 'Keys', format: amount, whole: true, series: [['Keys', 'keys', 'accent']] },
  { title: 'Client traffic per second', format: size, binary: true, series: [['Sent', 'sentBytes', 'accent'], ['Received', 'receivedBytes', 'warn']] },
  { title: 'Watchers and leases', format: amount, whole: true, series: [['Watchers', 'watchers', 'accent'], ['Leases', 'leases', 'warn']] },
];

const TIME_STEPS = [30, 60, 120, 300, 600, 900, 1800];
const BINARY_STEPS = Array.from({ length: 45 }, (_, power) => 2 ** power);
const WHOLE_STEPS = Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat();

/** A canvas cannot use the style sheet's colours, so they are resolved on an element. */
function colour(element, name) {
  element.style.color = `var(--${name})`;
  return getComputedStyle(element).color;
}

/** One chart. It is drawn once its element has a width. */
class Chart {
  element = document.createElement('div');
  #graph;
  #pointed;
  #plot = null;
  #points = [];
  #range = [0, 1];
  #observer = new ResizeObserver(() => requestAnimationFrame(() => this.draw()));

  /** @param pointed is called with the index of the point under the mouse, or null */
  constructor(graph, pointed) {
    this.#graph = graph;
    this.#pointed = pointed;
    this.element.className = 'chart';
    this.#observer.observe(this.element);
  }

  close() {
    this.#observer.disconnect();
    this.#plot?.destroy();
  }

  show(points, range) {
    this.#points = points;
    this.#range = range;
    this.draw();
  }

  draw() {
    const width = this.element.clientWidth;
    if (!width) {
      return;
    }
    const data = ['time', ...this.#graph.series.map(([, field]) => field)].map((field) => this.#points.map((point) => point[field]));
    this.#plot ??= new uPlot(this.#options(width), data, this.element);
    this.#plot.setSize({ width, height: HEIGHT });
    this.#plot.setData(data);
  }

  #options(width) {
    const { format, series, binary, whole, dots } = this.#graph;
    const paint = (name) => () => colour(this.element, name);
    const axis = { stroke: paint('soft'), grid: { stroke: paint('line'), width: 1 }, ticks: { show: false }, font: '12px system-ui, sans-serif' };
    const clock = (time, step) => new Date(time * 1000).toLocaleTimeString(undefined, { timeStyle: step < 60 ? 'medium' : 'short' });
    return {
      width,
      height: HEIGHT,
      padding: [10, 24, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false }, points: { show: false }, sync: { key: 'graphs' } },
      hooks: { setCursor: [({ cursor }) => this.#pointed(cursor.idx ?? null)] },
      scales: { x: { range: () => this.#range }, y: { range: (_, low, high) => [0, high > 0 ? high * 1.1 : 1] } },
      axes: [
        { ...axis, size: 28, space: 70, incrs: TIME_STEPS, values: (_, times, index, room, step) => times.map((time) => clock(time, step)) },
        { ...axis, size: 68, ...(binary || whole ? { incrs: binary ? BINARY_STEPS : WHOLE_STEPS } : {}), values: (_, values) => values.map((value) => format(value)) },
      ],
      series: [
        {},
        ...series.map(([, , name, dashed]) => ({
          stroke: paint(name),
          width: dashed ? 1.5 : 2,
          dash: dashed ? [5, 4] : [],
          // A latency is known only while there are requests, so its points can stand alone.
          points: { show: Boolean(dots), size: 3, fill: paint(name) },
        })),
      ],
    };
  }
}

/** Graphs of a cluster's rates, latencies and sizes over the last hour. */
export class GraphsPage {
  #app;
  #route;
  #query;
  #charts;
  #span = '3600';
  #points = [];
  #pointed = null;
  #scheme = matchMedia('(prefers-color-scheme: dark)');

  constructor(app, route) {
    this.#app = app;
    this.#route = route;
    const pointed = (index) => {
      this.#pointed = index;
      app.changed();
    };
    this.#charts = GRAPHS.map((graph) => new Chart(graph, pointed));
    this.#scheme.onchange = () => this.#charts.forEach((chart) => chart.draw());
    this.#query = new Query(app, `${resource(route)}/graphs`, {}, { every: 5000, then: () => this.#draw() });
  }

  get title() {
    return `${this.#route.name}: graphs`;
  }

  get live() {
    return this.#query.live;
  }

  close() {
    this.#scheme.onchange = null;
    [this.#query, ...this.#charts].forEach((part) => part.close());
  }

  #draw() {
    const { now, points } = this.#query.data;
    this.#points = points.filter(({ time }) => time >= now - this.#span);
    const range = [Math.min(this.#points[0]?.time ?? now, now - SHORTEST), now];
    this.#charts.forEach((chart) => chart.show(this.#points, range));
    this.#app.changed();
  }

  view() {
    return html`${head(this.#route)}${this.#query.view((graphs) => this.#content(graphs))}`;
  }

  #content({ now, intervalSeconds, points, problems }) {
    const missing = problems.length
      ? notice('warn', 'The newest values lack some members', 'The console could not read their /metrics.', html`${problems.map((text) => html`<p class="muted">${foreign(text)}</p>`)}`)
      : nothing;
    if (!points.length) {
      return notice('busy', 'No samples yet', `The console samples the members every ${intervalSeconds} seconds.`);
    }
    const point = this.#points[this.#pointed] ?? points.at(-1);
    const recorded = now - points[0].time;
    const choose = (value) => {
      this.#span = value;
      this.#draw();
    };
    const legend = ({ format }) => ([label, field, name, dashed]) =>
      html`<div class="${name} ${dashed ? 'dashed' : ''}"><dt>${label}</dt><dd>${point[field] === null ? '–' : format(point[field])}</dd></div>`;
    return html`${missing}
      <div class="controls">
        ${choice('Period', SPANS, this.#span, choose)}
        <p class="muted">The numbers are those of ${new Date(point.time * 1000).toLocaleTimeString()}.
          ${recorded < this.#span - 2 * intervalSeconds ? `Sampling began ${span(recorded * 1000)} ago.` : nothing}</p>
      </div>
      <div class="graphs">${GRAPHS.map((graph, index) => html`<section aria-labelledby="graph-${index}">
        <h2 id="graph-${index}">${graph.title}</h2>
        <dl class="legend">${graph.series.map(legend(graph))}</dl>
        ${this.#charts[index].element}
      </section>`)}</div>`;
  }
}
