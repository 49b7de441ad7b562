// Sets up lite topics, applies and exports definitions, and exports a topic:
// definitions.js ADDRESS DOWNLOADS PICTURES. DefinitionsTest runs it.
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { chromium } from "playwright-core";

const MARKUP = "<img>";
const [address, downloads, pictures] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: execSync("command -v chromium").toString().trim(),
  args: ["--disable-gpu", "--disable-quic"],
});
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
page.setDefaultTimeout(60_000);

/** @type {string[]} */
const errors = [];
page.on("pageerror", (error) => errors.push(String(error.stack)));

const sees = (/** @type {string} */ text) => page.getByText(text).first().waitFor();
const press = (/** @type {string} */ name) => page.getByRole("button", { name, exact: true }).last().click();

async function exportToFolder() {
  const [file] = await Promise.all([page.waitForEvent("download"), press("Export")]);
  await file.saveAs(`${downloads}/${file.suggestedFilename()}`);
}

async function liteTopics() {
  await page.goto(new URL("/console/#topic?topic=chats", address).href);
  await sees("11 lite topics in chats");
  await press("Next");
  await sees("room-20");
  await press("Expiry");
  await page.getByLabel("Expiry").fill("3d");
  await press("Save");
  await sees("Saved");
  await press("Create group");
  await page.getByLabel("Name").fill("gateways");
  await press("Create");
  await sees("lite, shared");
  await press("Settings");
  await page.getByLabel("Mode").selectOption("exclusive");
  await press("Save");
  await sees("lite, exclusive");
  await page.screenshot({ path: `${pictures}/lite-topics.png`, fullPage: true });
  await page.getByLabel("Begins with").fill("room-2");
  await press("Find");
  await sees("room-20");
}

try {
  await page.goto(new URL("/console/#definitions", address).href);
  await page.getByLabel("Access key").fill("anna");
  await page.getByLabel("Secret").fill("correct-horse");
  await press("Log in");

  await page.getByLabel("Or paste its lines").fill('{"topic":"forms","type":"fifo"}');
  await press("Preview");
  await sees("cannot become fifo");
  assert.equal(await page.getByRole("button", { name: "Apply" }).count(), 0);

  const lines = `\ufeff{"topic":"pages"}\r\n{"group":"pages","max_attempts":3}\r\n{"user":"${MARKUP}"}\r\n`;
  const buffer = Buffer.from(lines, "utf16le");
  await page.getByLabel("File", { exact: true }).setInputFiles({ name: "shop.jsonl", mimeType: "text/plain", buffer });
  await page.getByRole("cell", { name: MARKUP }).waitFor();
  await page.screenshot({ path: `${pictures}/definitions.png`, fullPage: true });
  await press("Apply 3 changes");
  await sees("3 unchanged");
  await liteTopics();
  await page.goto(new URL("/console/#definitions", address).href);
  await exportToFolder();

  await page.goto(new URL("/console/#messages?topic=forms", address).href);
  await page.getByRole("row").nth(5).waitFor();
  await press("Export");
  await page.getByLabel("Format").selectOption("JSON lines");
  await exportToFolder();
  assert.deepEqual(errors, []);
} finally {
  await browser.close();
}
