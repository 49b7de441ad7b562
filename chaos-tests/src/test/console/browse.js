// Uses the console as an operator does: browse.js ADDRESS SCENARIO PICTURES. ConsoleTest prepares the cluster.
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { chromium } from "playwright-core";

const MARKUP = "<img src=x onerror=alert(1)>";
const MENU = [
  "Topics",
  "Consumer groups",
  "Messages",
  "Dead letters",
  "Delayed and pending",
  "Brokers",
  "Users",
  "Quotas",
  "Overview",
];
const [address, scenario, pictures] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: execSync("command -v chromium").toString().trim(),
  args: ["--disable-gpu", "--disable-quic"],
});
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
page.setDefaultTimeout(60_000);

/** @type {string[]} */
const errors = [];
page.on("pageerror", (error) => errors.push(String(error.stack)));
page.on("console", (line) => line.text().includes("Content Security Policy") && errors.push(line.text()));

const sees = (/** @type {string} */ text) => page.getByText(text).first().waitFor();
const follow = (/** @type {string} */ name) => page.getByRole("link", { name, exact: true }).first().click();
const press = (/** @type {string} */ name) => page.getByRole("button", { name, exact: true }).last().click();
const type = (/** @type {string} */ label, /** @type {string} */ text) =>
  page.getByLabel(label, { exact: true }).fill(text);
const go = (/** @type {string} */ hash) => page.goto(`${address}/console/#${hash}`);

async function check() {
  assert.equal(await page.locator("img:not(nav img)").count(), 0, "text became markup");
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the page is too wide");
  assert.deepEqual(errors, []);
}

/** @param {string} name */
async function picture(name) {
  await page.screenshot({
    path: `${pictures}/${scenario}-${name.toLowerCase().replaceAll(" ", "-")}.png`,
    fullPage: true,
  });
  await check();
}

async function visitMenu() {
  for (const name of MENU) {
    await follow(name);
    await page.getByRole("heading", { name, level: 1 }).waitFor();
    if (name === "Overview") await Promise.all([sees("Busiest topics"), sees("Replicas ready")]);
    await picture(name);
  }
}

/** @param {string} button */
async function downloaded(button) {
  const [file] = await Promise.all([page.waitForEvent("download"), press(button)]);
  return readFileSync(await file.path(), "utf8");
}

async function empty() {
  await visitMenu();
  await follow("Topics");
  await press("Create topic");
  await type("Name", MARKUP);
  await page.keyboard.press("Enter");
  await page.getByRole("alert").waitFor();
  await picture("refused");
  await type("Name", "fresh");
  await press("Create");
  await press("Settings");
  await type("Queues", "5");
  await type("Retention", "3d");
  await press("Save");
  await Promise.all([sees("3d"), sees("Queue 4")]);
  await press("Send message");
  await type("Body", "größe");
  await press("Send");
  await press("Browse messages");
  await sees("größe");
  await go("topic?topic=fresh");
  await press("Delete");
  await type("Type the name to confirm", "fresh");
  await press("Delete");
  await sees("There are no topics yet");

  // The check must notice markup.
  await page.evaluate(() => document.body.append(new Image()));
  await assert.rejects(check);
}

async function useMessages() {
  await follow("Messages");
  await page.locator("[name=topic]").fill("poison");
  await type("Key", MARKUP);
  await page.keyboard.press("Enter");
  await follow("poison");
  await Promise.all([sees("It is a dead letter"), sees('"order": 9007199254740993')]);
  await picture("message");
  await press("Hex");
  await sees("7b 22 6f");
  assert.equal(JSON.parse(await downloaded("Download")).note, MARKUP);

  await follow("Dead letters");
  await sees("New/s");
  await follow("poison");
  await press("Export");
  assert.match(await downloaded("Export"), /,"'=1\+1",/);
  await press("Live tail");
  await press("Resend these 2");
  await press("Send");
  await sees("Resend these 4");
  await picture("resent");

  await follow("Delayed and pending");
  await follow("undecided");
  await sees("Waits for");
  await picture("pending");
  for (const verb of ["Commit", "Recall"]) {
    await press(verb);
    await press(verb);
  }
  await sees("No message was found");
}

async function useGroups() {
  await go("group?group=stuck");
  await Promise.all([sees("consumer stuck"), sees("127.0.0.1")]);
  await picture("group");
  await press("Settings");
  await type("Attempts", "987");
  await type("Retry delays", "5s, 1m");
  await press("Save");
  await sees("987");
  await press("Reset");
  await type("To", "now");
  await press("Preview");
  await sees("from 2 to 0");
  await picture("reset");
  await press("Reset");
  await page.getByText("offset 0").waitFor({ state: "detached" });
}

async function full() {
  await visitMenu();
  await follow("Topics");
  await page.getByLabel("Filter topics").waitFor();
  await page.keyboard.type("/shop-999");
  await follow("shop-999");
  await sees("Queue 3");
  await picture("topic");
  await useMessages();
  await useGroups();
  await follow("Brokers");
  await press("Transfer here");
  await press("Transfer");
  await page.locator(".timeline b").nth(1).waitFor();
  await press("Switch theme");
  await picture("transferred");
  await follow("Overview");
  await Promise.all([sees("Busiest topics"), sees("Needs attention")]);
  await picture("dark");
  await page.setViewportSize({ width: 390, height: 800 });
  await picture("phone");
  const times = await page.evaluate(() =>
    performance
      .getEntriesByType("resource")
      .filter((call) => call.name.endsWith("/activity"))
      .map((call) => Math.round(call.duration)),
  );
  console.log(`the lists took ${times.join(", ")} ms`);
}

async function login() {
  await type("Access key", "anna");
  await type("Secret", "wrong");
  await press("Log in");
  await sees("is wrong");
  await picture("refused");
  await type("Secret", "correct-horse");
  await press("Log in");
  await sees("Busiest topics");
  await follow("Users");
  await sees("users.file");
  await createTeam();
  await press("Log out anna");
  await sees("Log in to KeelMQ");
  await useAsTeam();
}

async function createTeam() {
  await press("Create user");
  await type("Access key", "shop");
  await type("Secret", "battery-staple");
  await press("Create");
  await follow("shop");
  await press("Set rule");
  await type("Resources", MARKUP);
  await type("Actions", "all");
  await press("Set");
  await sees("expected Topic:NAME");
  await type("Resources", "Topic:shop-*, Group:shop-*");
  await press("Set");
  await sees("all addresses");
  await picture("user");
  await follow("Quotas");
  await press("Set quota");
  await type("Subject", "User:shop");
  await type("Limit", "10MiB");
  await press("Set");
  await sees("10 MiB/s");
  await picture("quotas");
  await follow("Users");
  await sees("catalogue");
  await picture("users");
}

async function useAsTeam() {
  await type("Access key", "shop");
  await type("Secret", "battery-staple");
  await press("Log in");
  await follow("Topics");
  assert.equal(await page.getByRole("link", { name: "Users" }).count(), 0);
  await press("Create topic");
  await type("Name", "bank-payments");
  await page.keyboard.press("Enter");
  await sees("needs Create on Topic:bank-payments");
  await type("Name", "shop-orders");
  await page.keyboard.press("Enter");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await follow("Overview");
  await sees("Busiest topics");
  await sees("shop-orders");
  await picture("team");
}

try {
  await page.goto(address);
  await ({ empty, full, login }[scenario] ?? assert.fail)();
} catch (failure) {
  console.error(errors);
  await page.screenshot({ path: `${pictures}/failed.png` });
  throw failure;
} finally {
  await browser.close();
}
