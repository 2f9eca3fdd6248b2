/**
 * Takes the pictures of docs/console.md.
 *   node pictures.js [FOLDER]
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { launch } from './browser.js';
import { Mock } from './mock.js';
import { asleep, broken, fill, healthy, rolling } from './scenes.js';

const folder = process.argv[2] ?? '../../docs/console';
const PICTURES = [
  ['clusters', '#/', 'light', 760],
  ['healthy', '#/shop/orders', 'light', 1150],
  ['rolling', '#/shop/sessions', 'dark', 900],
  ['broken', '#/shop/carts', 'light', 1250],
  ['keys', '#/shop/orders/keys?prefix=%2Fhtml&key=L2h0bWwvdHVybmVk4oGm', 'dark', 700],
];

/** Converts a PNG to WebP, with the browser's encoder. */
async function small(page, png) {
  const text = await page.evaluate(async (base64) => {
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    const picture = await createImageBitmap(new Blob([bytes], { type: 'image/png' }));
    const canvas = new OffscreenCanvas(picture.width, picture.height);
    canvas.getContext('2d').drawImage(picture, 0, 0);
    const blob = await canvas.convertToBlob({ type: 'image/webp', quality: 0.8 });
    return Array.from(new Uint8Array(await blob.arrayBuffer()), (byte) => String.fromCharCode(byte)).join('');
  }, png.toString('base64'));
  return Buffer.from(text, 'latin1');
}

const mock = new Mock();
fill(mock.store);
mock.show(healthy(), healthy('search'), rolling(), broken(), asleep());
const url = await mock.start();
const browser = await launch();
await mkdir(folder, { recursive: true });
for (const [name, address, colorScheme, height] of PICTURES) {
  const page = await browser.newPage({ colorScheme, viewport: { width: 1120, height }, reducedMotion: 'reduce', locale: 'en-GB' });
  await page.goto(url + address);
  await page.locator('.clusters, .log, .history').first().waitFor();
  await writeFile(`${folder}/${name}-${colorScheme}.webp`, await small(page, await page.screenshot()));
  await page.close();
}
await browser.close();
mock.stop();
