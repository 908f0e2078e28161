import { join } from 'node:path'
import { pause } from '../src/lib/time.ts'
import { findRegion, regionText } from '../test/support/browser.ts'
import { untilMatch } from '../test/support/eventually.ts'
import { openLab } from '../test/support/lab/lab.ts'
import { fetchShop } from '../test/support/lab/shop.ts'
import { openWorkstation } from '../test/support/lab/workstation.ts'
import { ensureChromium } from './setup/chromium.ts'
import { ROOT } from './setup/paths.ts'
import { createSteps } from './setup/steps.ts'
import { stopSignal } from './setup/stop-signal.ts'

// node scripts/with-deps.mjs scripts/dashboard-screenshots.ts [MINUTES]
//
// Takes the screenshots in docs/pictures, of three lab hosts that first get requests for some minutes.
// Needs root, and an engine with the image: node scripts/with-deps.mjs scripts/image.ts
const minutes = Number(process.argv[2] ?? 10)
const [signal, steps] = [stopSignal(), createSteps()]
await ensureChromium(steps, signal)
await using lab = await openLab({ hosts: 4 })
const { browser, open } = await steps.step('start the cluster', () => openWorkstation(lab))
try {
  await steps.step(`send requests for ${minutes} minutes`, async () => {
    for (const end = Date.now() + minutes * 60_000; Date.now() < end; signal.throwIfAborted()) {
      await fetchShop(lab.host('h1'), '/api')
      await pause(1_500 + 1_000 * Math.sin(Date.now() / 60_000))
    }
  })
  const page = await browser.window({ viewport: { width: 1366, height: 860 }, colorScheme: 'dark' })
  const take = (name: string) =>
    steps.step(`${name}.png`, () =>
      page.screenshot({ path: join(ROOT, `docs/pictures/${name}.png`) }),
    )
  await page.goto(await (await open('--control'))())
  await findRegion(page, 'Services').getByRole('link', { name: 'shop/api' }).click()
  await untilMatch(regionText(page, 'Last hour'), /Memory/)
  await untilMatch(regionText(page, 'Log of'), /serving/)
  await take('service')
  await page.goBack()
  await page.emulateMedia({ colorScheme: 'light' })
  await lab.kill('h2')
  await untilMatch(
    regionText(page, 'Summary'),
    /^h2 is unreachable, so shop\/db is down .* Why .*has its data/,
  )
  await untilMatch(regionText(page, 'Services'), /2 of 2 ready/)
  await take('trouble')
  await page.setViewportSize({ width: 390, height: 780 })
  await take('phone')
} finally {
  await browser.close()
}
