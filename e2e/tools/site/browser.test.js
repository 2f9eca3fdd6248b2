/** Reads the built site in Chromium. It is served below a path, and any request outside that path fails the test. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';
import { after, test } from 'node:test';
import { chromium } from 'playwright-core';

const DOCS = new URL('../../../docs/', import.meta.url);
const HTML = new URL('../../../site/target/html/', import.meta.url);
const PREFIX = '/some/path/';
const TYPES = { '.html': 'text/html', '.css': 'text/css', '.js': 'text/javascript', '.svg': 'image/svg+xml' };
const SCREENS = {
  desktop: { viewport: { width: 1400, height: 900 } },
  phone: { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true, colorScheme: 'dark' },
};

const files = readdirSync(HTML, { recursive: true }).filter(extname);
const pages = files.filter((file) => file.endsWith('.html') && file !== '404.html');
const manual = readdirSync(DOCS, { recursive: true })
  .filter((file) => file.endsWith('.md'))
  .map((file) => ({ path: file.replace('README', 'index').replace(/md$/, 'html'), source: readFileSync(new URL(file, DOCS), 'utf8') }));

const server = createServer((request, response) => {
  const file = request.url.split('?')[0].replace(/\/$/, '/index.html').replace(PREFIX, '');
  if (!files.includes(file)) return response.writeHead(404).end();
  response.writeHead(200, { 'Content-Type': TYPES[extname(file)] ?? 'application/octet-stream', 'Cache-Control': 'max-age=600' });
  response.end(readFileSync(new URL(file, HTML)));
});
await once(server.listen(0, '127.0.0.1').unref(), 'listening');
const base = `http://127.0.0.1:${server.address().port}${PREFIX}`;
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM,
  args: ['--disable-gpu', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'],
});
after(() => browser.close());

function visit(name, screen, body) {
  return test(`${screen}: ${name}`, async (t) => {
    const page = await browser.newPage({ ...SCREENS[screen], baseURL: base, reducedMotion: 'reduce' });
    t.after(() => page.close());
    const problems = [];
    page.on('pageerror', (error) => problems.push(`${page.url()}: ${error}`));
    page.on('request', (request) => request.url().startsWith(base) || problems.push(`outside the site: ${request.url()}`));
    page.on('response', (response) => response.ok() || problems.push(`missing: ${response.url()}`));
    // The theme draws diagrams into closed shadow roots, which a test cannot read.
    await page.addInitScript(() => {
      const attach = Element.prototype.attachShadow;
      Element.prototype.attachShadow = function (options) {
        return attach.call(this, { ...options, mode: 'open' });
      };
    });
    await page.goto('./');
    await body(page);
    assert.deepEqual(problems, []);
  });
}

async function screenshot(subject, name) {
  if (process.env.SCREENSHOTS) await subject.screenshot({ path: join(process.env.SCREENSHOTS, `${name.replaceAll('/', '-')}.png`) });
}

visit('the sidebar has every page, and every link and anchor has a target', 'desktop', async (page) => {
  const sidebar = await page.locator('.md-nav--primary a').evaluateAll((links) => links.map((link) => link.href));
  assert.deepEqual(manual.map(({ path }) => base + path).filter((url) => !sidebar.includes(url)), []);
  await screenshot(page, 'desktop-index');

  const parsed = await page.evaluate((urls) => Promise.all(urls.map(async (url) => {
    const dom = new DOMParser().parseFromString(await (await fetch(url)).text(), 'text/html');
    const values = (name) => [...dom.querySelectorAll(`[${name}]`)].map((element) => element.getAttribute(name));
    return JSON.stringify({ url, ids: values('id'), links: [...values('href').filter((link) => !/^https?:/.test(link)), ...values('src')] });
  })), pages.map((path) => base + path)).then((all) => all.map((one) => JSON.parse(one)));
  const targets = new Set([...files.map((file) => base + file), ...parsed.flatMap(({ url, ids }) => ids.map((id) => `${url}#${id}`))]);
  const broken = parsed.flatMap(({ url, links }) => links.filter((link) => !targets.has(decodeURI(new URL(link, url)))).map((link) => `${url}: ${link}`));
  assert.deepEqual(broken, []);
});

visit('a link to a file outside docs shows that file', 'desktop', async (page) => {
  await page.goto('install.html');
  await page.locator('article a[href*="kvorum.service"]').first().click();
  await page.waitForURL('**/kvorum.service.html');
  assert.equal(await page.locator('article pre code').textContent(), readFileSync(new URL('../release/debian/kvorum.service', DOCS), 'utf8'));
});

visit('the menu leads to a procedure whose commands stay within their numbered steps', 'phone', async (page) => {
  await page.getByRole('button', { name: 'Navigation', exact: true }).click();
  await page.locator('.md-nav--primary').getByText('Solve a problem').first().click();
  await screenshot(page, 'phone-menu');
  await page.locator('.md-nav--primary').getByRole('link', { name: 'Troubleshooting' }).click();
  await page.locator('#replace-a-member ~ ol > li:nth-child(3) pre').first().scrollIntoViewIfNeeded();
  await screenshot(page, 'phone-procedure');
});

visit('no page is wider than the screen', 'phone', async (page) => {
  const wide = [];
  for (const path of pages) {
    await page.goto(path);
    if ((await page.evaluate(() => document.documentElement.scrollWidth)) > SCREENS.phone.viewport.width) wide.push(path);
  }
  assert.deepEqual(wide, []);
});

for (const screen of Object.keys(SCREENS)) {
  visit('the search finds an error message, a flag and a metric', screen, async (page) => {
    for (const [query, path, anchor] of [
      ['etcdserver: mvcc: database space exceeded', 'troubleshooting.html', '#database-space-exceeded'],
      ['--warm-up-time', 'limits-and-sizing.html', '#warm-up'],
      ['kvorum_duty_overdue_seconds', 'monitoring.html', '#periodic-duties'],
    ]) {
      await page.goto('operator/clusters.html');
      await page.getByRole('combobox', { includeHidden: true }).waitFor({ state: 'attached' });
      await page.locator('header').getByRole('button', { name: 'Search' }).click();
      await page.getByRole('combobox').fill(query);
      await page.locator(`[role=option][href^="${base}${path}"][href$="${anchor}"]`).click();
      await page.locator(`${anchor}:target`).waitFor();
    }
    await screenshot(page, `${screen}-found`);
  });

  visit('each diagram is drawn with its labels, at a readable size', screen, async (page) => {
    const diagrams = manual.flatMap(({ path, source }) => [...source.matchAll(/```mermaid\n(.*?)```/gs)].map(([, code], index) => ({ path, code, index })));
    assert.notEqual(diagrams.length, 0);
    for (const { path, code, index } of diagrams) {
      await page.goto(path);
      const frame = page.locator('.diagram').nth(index);
      const drawn = await frame.locator('svg').evaluate((svg) => ({ text: svg.textContent, scale: svg.getScreenCTM().a }));
      await screenshot(frame, `${screen}-diagram-${path}-${index}`);
      const firstWords = code.match(/(?<=\[\(?"?|: )\w+/g);
      assert.deepEqual(firstWords.filter((word) => !drawn.text.includes(word)), [], path);
      assert.ok(drawn.scale >= 0.6, `${path}: the diagram is shrunk to ${drawn.scale}; make it narrower`);
    }
  });
}
