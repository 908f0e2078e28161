import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { ensureChromium } from '../../scripts/setup/chromium.ts'
import { DIST } from '../../scripts/setup/paths.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import { serveDashboard } from '../../src/dashboard/server/serve-dashboard.ts'
import { pause } from '../../src/lib/time.ts'
import { child, fakeCluster, member } from '../../test/dashboard/fake-cluster.ts'
import { openBrowser } from '../../test/support/browser.ts'
import { openWorkstation } from '../../test/support/lab/workstation.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

/** Waits until the first heading matches, and returns the time in Unix ms. */
const waitForHeading = (page: Page, text: RegExp): Promise<number> =>
  page.evaluate(`new Promise((resolve, reject) => {
    const look = () => ${text}.test(document.querySelector('h1')?.textContent) ? resolve(Date.now()) : setTimeout(look, 10)
    setTimeout(() => reject(new Error('not shown: ' + ${text})), 60000)
    look()
  })`)

const live = (context: ScenarioContext): Promise<Figure[]> =>
  withLab(context, 3, async (lab) => {
    const { browser, open } = await openWorkstation(lab)
    const [changes, switches]: [number[], number[]] = [[], []]
    try {
      const [page, h2] = [await browser.window(), lab.host('h2')]
      await page.goto(await (await open())())
      for (let run = 0; run < context.runs(20); run++) {
        await waitForHeading(page, /(All is well|Running under heavy load)/)
        await pause(1_000)
        const [at] = await Promise.all([
          waitForHeading(page, /shop.db is (stopped|down)/),
          h2.docker('stop', 'shop-db-1'),
        ])
        changes.push(
          (at -
            Date.parse(await h2.docker('inspect', '-f', '{{.State.FinishedAt}}', 'shop-db-1'))) /
            1000,
        )
        await h2.docker('start', 'shop-db-1')
      }
      for (let run = 0; run < context.runs(5); run++) {
        await waitForHeading(page, /(All is well|Running under heavy load)/)
        const connectedHost = (await page.getByRole('banner').innerText()).includes('as h1 sees')
          ? 'h1'
          : 'h2'
        const startedAt = Date.now()
        await lab.kill(connectedHost)
        await waitForHeading(page, /Looking for a node/)
        switches.push(((await waitForHeading(page, /^(?!Looking)/)) - startedAt) / 1000)
        await waitForHeading(page, /is unreachable/)
        await lab.boot(connectedHost)
      }
    } finally {
      await browser.close()
    }
    return [
      {
        name: 'a replica exits: until the dashboard shows it',
        measured:
          'from the exit of its process on one host to the headline in Chromium, which is connected to the other host over ssh',
        unit: 's',
        samples: changes,
        target: { of: 'p95', atMost: 1 },
      },
      {
        name: 'the connected host dies: until the dashboard recovers',
        measured: 'from the power loss until the dashboard shows the view of the other host',
        unit: 's',
        samples: switches,
      },
    ]
  })

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at))

/** For each host it has ten members, two services and 20 replicas. */
const fakeClusterOf = (hostCount: number) => {
  const serviceCount = 2 * hostCount
  const members = times(10 * hostCount, (at) =>
    member(`n${at}`, {
      role: `role${at % 50}`,
      addr: `10.0.0.${at % hostCount}`,
      tags: { timestamp: '1', ...(at < hostCount && { work: `h${at}` }) },
    }),
  )
  const hosts = times(hostCount, (at) => ({
    id: `h${at}`,
    name: `h${at}`,
    member: `n${at}.1`,
    state: 'up',
    labels: {},
    fetching: [],
    warnings: [],
  }))
  const services = times(serviceCount, (at) => ({
    project: 'shop',
    name: `s${at}`,
    image: 'app',
    version: 'a',
    state: 'ready',
    wanted: 10,
    needs: [],
    open_at: [],
  }))
  let turn = 0
  const replica = (at: number) => ({
    project: 'shop',
    service: `s${at % serviceCount}`,
    number: 1 + Math.floor(at / serviceCount),
    host: `h${Math.floor(at / 20)}`,
    ready: at !== turn,
    unfit: {},
    status: child(`r${at}`),
  })
  const { links, changed } = fakeCluster(members, {
    '/hosts': () => ({ self: 'h0', hosts, replicas: times(20 * hostCount, replica), notices: [] }),
    '/projects': () => ({ services }),
    '/moments': () => ({ moments: [] }),
  })
  return {
    links,
    change: () => {
      turn++
      changed()
    },
  }
}

const SCROLL = `(async () => {
  const frames = [], next = () => new Promise(requestAnimationFrame)
  scrollTo(0, 0)
  for (let last = await next(); scrollY + innerHeight < document.body.scrollHeight - 1; ) {
    scrollBy(0, 100)
    const now = await next()
    frames.push(now - last)
    last = now
  }
  return frames
})()`

const rendering = async ({ runs }: ScenarioContext, hosts: number): Promise<Figure[]> => {
  const [end, browser, { links, change }] = [
    new AbortController(),
    await openBrowser(),
    fakeClusterOf(hosts),
  ]
  const changing = setInterval(change, 1_000)
  try {
    const listenAddress = { host: '127.0.0.1', port: 0 }
    const served = await serveDashboard({
      links,
      listenAddress,
      assetDir: join(DIST, 'page'),
      mayControl: false,
      onAction: () => {},
      signal: end.signal,
    })
    const [loads, frames]: [number[], number[]] = [[], []]
    for (let run = 0; run < runs(3); run++) {
      const [page, startedAt] = [await browser.window(), Date.now()]
      await page.goto(served.invite())
      loads.push(
        ((await waitForHeading(page, /(All is well|Running under heavy load)/)) - startedAt) / 1000,
      )
      frames.push(...(await page.evaluate<number[]>(SCROLL)).map(Math.round))
      await page.close()
    }
    const size = `${(10 * hosts).toLocaleString('en')} members, ${(20 * hosts).toLocaleString('en')} replicas`
    const measured =
      'Chromium without a GPU, and a fake cluster in which one replica changes each second'
    return [
      {
        name: `${size}: the dashboard loads`,
        measured,
        unit: 's',
        samples: loads,
      },
      {
        name: `${size}: a frame while scrolling`,
        measured: `${measured}; 100 pixels a frame from top to bottom`,
        unit: 'ms',
        samples: frames,
        target: { of: 'p95', atMost: 34 },
      },
    ]
  } finally {
    clearInterval(changing)
    end.abort()
    await browser.close()
  }
}

export const dashboard: Scenario = {
  name: 'page',
  title: 'the dashboard in a browser',
  run: async (context) => {
    await ensureChromium(createSteps(), context.signal)
    return [
      ...(await rendering(context, 10)),
      ...(await rendering(context, 100)),
      ...(await live(context)),
    ]
  },
}
