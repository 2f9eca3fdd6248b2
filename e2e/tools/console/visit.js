/** Opens a browser page on a mock of the console's server, for one test. */
import assert from 'node:assert/strict';
import { Mock } from './mock.js';
import { asleep, broken, fill, healthy, rolling } from './scenes.js';

/**
 * @param t the test, which closes everything when it ends, and fails if the browser reported an error
 * @param options the options of the browser context, and `before`, a function that prepares the mock
 */
export async function visit(t, browser, address = '', { before = () => {}, ...options } = {}) {
  const mock = new Mock();
  fill(mock.store);
  mock.show(healthy(), healthy('search'), rolling(), broken(), asleep());
  before(mock);
  const url = await mock.start();
  const context = await browser.newContext({ viewport: { width: 1120, height: 800 }, reducedMotion: 'reduce', locale: 'en-GB', ...options });
  context.setDefaultTimeout(10_000);
  const page = await context.newPage();
  const complaints = [];
  page.on('pageerror', (error) => complaints.push(error.stack));
  page.on('console', (message) => {
    if (message.type() !== 'log' && !message.text().startsWith('Failed to load resource')) {
      complaints.push(message.text());
    }
  });
  t.after(async () => {
    await context.close();
    mock.stop();
    assert.deepEqual(complaints, []);
  });
  await page.goto(url + address);
  return { mock, page, url };
}

/** Waits until the page shows this text. */
export function says(page, text) {
  return page.getByText(text).first().waitFor();
}

/** Waits until the condition is true. */
export async function holds(condition, what, limit = 10_000, pause = 20) {
  const end = Date.now() + limit;
  while (!(await condition())) {
    assert.ok(Date.now() < end, `not within ${limit} ms: ${what}`);
    await new Promise((done) => setTimeout(done, pause));
  }
}
