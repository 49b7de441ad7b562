// The frame of the console: login, navigation, and the refresh of the open page.
import { html, render } from "./lib/lit-html.js";
import { ask, isForbidden, isResting, reason, session } from "./api.js";
import { field, onSubmit } from "./forms.js";
import { jobCards, loadJobs } from "./jobs.js";
import { DEAD_LETTERS } from "./format.js";
import { alert, button, only } from "./parts.js";
import { quotas, user, users } from "./pages/access.js";
import { brokers } from "./pages/brokers.js";
import { audit, connections, settings } from "./pages/servers.js";
import { definitions } from "./pages/definitions.js";
import { follow } from "./pages/follow.js";
import { group } from "./pages/group.js";
import { deadLetters, groups, pending, topics } from "./pages/lists.js";
import { message } from "./pages/message.js";
import { messages } from "./pages/messages.js";
import { overview } from "./pages/overview.js";
import { topic } from "./pages/topic.js";

const REFRESH_MILLIS = 3_000;
const SESSION_ENDED =
  "Your session has ended. That happens after 12 hours, when this broker restarts, and when your user or its secret changes.";
const PAGES = new Map(
  Object.entries({
    overview,
    topics,
    topic,
    groups,
    group,
    messages,
    message,
    follow,
    "dead-letters": deadLetters,
    pending,
    brokers,
    broker: settings,
    connections,
    audit,
    users,
    user,
    quotas,
    definitions,
  }),
);
const MENU = Object.entries({
  overview: "Overview",
  topics: "Topics",
  groups: "Consumer groups",
  messages: "Messages",
  follow: "Follow a key",
  "dead-letters": "Dead letters",
  pending: "Delayed and pending",
  brokers: "Brokers",
  connections: "Connections",
  audit: "Audit log",
  users: "Users",
  quotas: "Quotas",
  definitions: "Definitions",
});

/** @type {{ menu: string, load: () => Promise<View>, view?: View, error: string, loading: boolean, again: boolean }} */
let open;

function navigate() {
  const [name, query] = (location.hash.slice(1) || "overview").split("?");
  const params = Object.fromEntries(new URLSearchParams(query));
  open = {
    menu: menuOf(name, params),
    load: (PAGES.get(name) ?? overview)(params),
    error: "",
    loading: false,
    again: false,
  };
  document.title = `${params.group ?? params.topic ?? params.user ?? name} · KeelMQ`;
  draw();
  document.querySelector("main")?.focus({ preventScroll: true });
  load();
}

/** The entry of the menu that a page belongs to. @param {string} name @param {Fields} params */
function menuOf(name, { topic, pending }) {
  if (!name.startsWith("message")) return MENU.find(([entry]) => entry.startsWith(name))?.[0] ?? "overview";
  return pending ? "pending" : topic?.startsWith(DEAD_LETTERS) ? "dead-letters" : "messages";
}

async function load() {
  const page = open;
  page.again = page.loading;
  if (page.loading) return;
  page.loading = true;
  try {
    // Each time, because the user's rights may have changed.
    Object.assign(session, await ask("session"));
    await loadJobs();
    page.view = await page.load();
    page.error = "";
  } catch (failure) {
    if (isForbidden(failure)) page.view = undefined;
    page.error = session.needsLogin ? "" : reason(failure) + (page.view ? " (The data below is not current.)" : "");
  }
  page.loading = false;
  draw();
  if (page.again) load();
}

function draw() {
  const hidden = [
    ...(session.isSuper ? [] : ["users", "quotas", "audit"]),
    ...(session.seesCluster ? [] : ["brokers", "connections"]),
  ];
  const links = MENU.filter(([name]) => !hidden.includes(name)).map(
    ([name, title]) => html`<a href="#${name}" aria-current=${name === open.menu ? "page" : "false"}>${title}</a>`,
  );
  const frame = () =>
    html`<aside>
        <nav>
          <strong><img src="icon.svg" alt="" width="28" height="28" />KeelMQ</strong>${links}
          <footer>
            <span class="quiet"
              >${session.node && `Broker ${session.node}${session.mayChange ? "" : ", read-only"}`}</span
            >
            ${button(session.paused ? "Resume updates" : "Pause updates", togglePause)}
            ${button("Switch theme", switchTheme)} ${session.user && button(`Log out ${session.user}`, logOut)}
          </footer>
        </nav>
      </aside>
      <main tabindex="-1" class=${open.error ? "stale" : ""} aria-busy=${!open.view && !open.error}>
        ${jobCards()} ${alert(open.error)} ${open.view?.() ?? (open.error ? "" : html`<p class="empty">Loading…</p>`)}
      </main>`;
  render(session.needsLogin ? loginForm() : frame(), document.body);
}

const loginForm = () =>
  html`<form class="login" @submit=${onSubmit(logIn)}>
    <h1>Log in to KeelMQ</h1>
    ${only(localStorage.getItem("session"), html`<p class="quiet">${SESSION_ENDED}</p>`)} ${field("Access key", "user")}
    <label>Secret<input name="secret" type="password" autocomplete="current-password" /></label>${alert(
      open.error,
    )}<button class="primary">Log in</button>
  </form>`;

/** @param {Fields} fields */
async function logIn(fields) {
  try {
    localStorage.setItem("session", await ask("login", fields));
    location.reload();
  } catch (failure) {
    open.error = reason(failure);
    draw();
  }
}

async function logOut() {
  try {
    await ask("logout");
  } finally {
    localStorage.removeItem("session");
    location.reload();
  }
}

function togglePause() {
  session.paused = !session.paused;
  draw();
}

function switchTheme() {
  const { dataset } = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  dataset.theme = isDark ? "light" : "dark";
  localStorage.setItem("theme", dataset.theme);
}

document.documentElement.dataset.theme = localStorage.getItem("theme") ?? "";
addEventListener("hashchange", navigate);
addEventListener("redraw", draw);
addEventListener("refresh", load);
addEventListener("keydown", (event) => {
  if (event.key === "/" && !document.activeElement?.matches("input, textarea, select")) {
    event.preventDefault();
    document.querySelector("input")?.focus();
  }
});
setInterval(() => {
  if (!session.paused && !document.hidden && !session.needsLogin && !open.loading && !isResting()) load();
}, REFRESH_MILLIS);
navigate();
