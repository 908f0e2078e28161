// @test tier=slow needs=docker,chromium

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { openBrowser, regionText } from '../../support/browser.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { commandOn, signalCommand, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, SHOP_FILE, untilSettled, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv', COMPOSE_FILE: SHOP_FILE }

const running = (script: string, host = 'h2') => ({
  image: IMAGE,
  entrypoint: ['sh', '-c', script],
  tmpfs: ['/serfnode'],
  healthcheck: { disable: true },
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})
const greeting = (name: string, host?: string, first = 'true') =>
  running(
    `trap 'echo bye ${name}; exit 0' TERM; ${first}; echo hello ${name}; sleep 9999 & wait`,
    host,
  )

const worker = greeting('worker', 'h1')

describe('the logs of replaced and failed containers, read over ssh', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let laptop: LabHost

  const overSsh = (line: string) => ['--host', `ssh://root@${h1.address}`, ...line.split(' ')]
  const command = async (line: string, expectedCode = 0): Promise<string> => {
    const { code, stdout, stderr } = await commandOn(laptop, overSsh(line), ENV)
    assert.equal(code, expectedCode, stderr)
    return stdout + stderr
  }
  const deploy = async (services: object, expectedCode = 0): Promise<string> => {
    await laptop.write(SHOP_FILE, JSON.stringify({ services: { worker, ...services } }))
    return command('up --remove-orphans', expectedCode)
  }
  const start = async (line: string) => {
    const child = await spawnCommand(laptop, overSsh(line), ENV)
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => {
        output += text
      })
    return { output: () => output, [Symbol.asyncDispose]: () => signalCommand(child, 'SIGINT') }
  }
  const untilContainersOnH2 = (names: string) =>
    untilEqual(() => h2.docker('ps', '-af', 'name=^/shop-', '--format', '{{.Names}}'), names)

  before(async () => {
    lab = await openLab({ hosts: 3 })
    ;[h1, h2, laptop] = [lab.host('h1'), lab.host('h2'), lab.host('h3')]
    await installSshKey(laptop, await openSsh(lab))
    await up(h1, { services: { worker } })
    await joinHosts(h1, [h2])
  })
  after(() => lab?.close())

  test('an update keeps the old log to its last line, and --since has each line once', async () => {
    await deploy({
      web: greeting('one'),
      noisy: { ...greeting('noisy', 'h2', 'seq -f %01000g 4000'), tty: true },
      mute: { ...greeting('mute'), logging: { driver: 'none' } },
    })
    await deploy({ web: greeting('two') })
    await untilContainersOnH2('shop-web-1')
    assert.match(
      await command('logs --previous web'),
      /^==> shop\/web-1 on h2, release 1: exited with code 0 at \S+\n.* hello one\n.* bye one\n$/,
    )
    const lines = (await command('logs web worker shop/web --since 1h --no-log-prefix')).trim()
    assert.deepEqual(lines.split('\n').sort(), [
      'bye one',
      'hello one',
      'hello two',
      'hello worker',
    ])
    await using following = await start('logs -f --since 1h web worker')
    await untilMatch(following.output, /bye one(?=.*hello two)(?=.*hello worker)/s)
  })

  test('a removed service has the end of its log, or the reason why not', async () => {
    assert.match(await command('logs --since 1h noisy'), /04000\n.*bye noisy\n.*size limit/s)
    assert.match(await command('logs --previous mute'), /logging driver keeps no log/)
  })

  test('a release that is unhealthy, or crashes, prints its last lines and where the others are', async () => {
    const healthcheck = { test: ['CMD', 'false'], interval: '1s', retries: 2 }
    const said = await deploy({ web: { ...greeting('sick'), healthcheck } }, 1)
    assert.match(said, /last lines of shop\/web-1 on h2, release 3:\n {2}hello sick/)
    assert.match(said, /to see more: serfnode -H \S+ logs --previous shop\/web/)
    assert.match(
      await deploy({ web: running('echo crashed; exit 7') }, 1),
      /\n {2}crashed\n.*--previous/,
    )
    await untilContainersOnH2('shop-web-1')
    assert.match(
      await command('logs --previous shop/web'),
      /release 3: unhealthy.*hello sick.*release 4: .*crashed/s,
    )
    assert.match(await command('history web'), /web +4 .*code 7.*web +3 .*unhealthy/s)
  })

  test('so do a migration and a hook that fail in their first release', async () => {
    const depends_on = { migrate: { condition: 'service_completed_successfully' } }
    const services = {
      web: { ...greeting('five'), depends_on },
      migrate: { ...running('echo no table; exit 3'), restart: 'no' },
      hooked: { ...greeting('hooked'), pre_start: [{ command: ['no-such-command'] }] },
    }
    assert.match(await deploy(services, 1), /\n {2}no table\n.*--previous/s)
    const { line, previous } = JSON.parse(await command('logs --previous migrate --json -n 1'))
    assert.deepEqual(
      [line, previous.host, previous.release, previous.exit_code],
      ['no table', 'h2', 1, 3],
    )
    assert.match(await command('logs --previous hooked'), /pre_start\[0\] of shop\/hooked-1 on h2/)
  })

  test('the dashboard shows them after the service has left their host', async (t) => {
    await deploy({ web: greeting('six', 'h1') })
    await untilContainersOnH2('')
    await using dashboard = await start('open --no-browser')
    const [url] = /^http\S+/m.exec(await untilMatch(dashboard.output, /^http\S+\n/m))!
    const browser = await openBrowser(await laptop.pid())
    t.after(browser.close)
    const page = await browser.window()
    await page.goto(url)
    await page.getByRole('link', { name: 'shop/web', exact: true }).first().click()
    await page.getByRole('button', { name: 'Previous containers' }).click()
    const failed = await page.locator('option', { hasText: 'h2, release 3' }).getAttribute('value')
    await page.getByRole('combobox', { name: 'Container' }).selectOption(failed)
    await untilMatch(regionText(page, 'Log of shop/web'), /hello sick/)
  })

  test('a host that cannot be asked is named, and has them again after its restart', async () => {
    await h2.docker('stop', 'serfnode-host')
    assert.match(await command('logs --previous web'), /warning: .*h2.* left out/)
    await h2.docker('start', 'serfnode-host')
    await untilSettled(h1, 2)
    assert.match(await command('logs --previous web'), /hello one/)
  })

  test('logs -f and the dashboard have each line once across updates and a restart of the node', async (t) => {
    const ticking = (name: string) =>
      running(`trap 'exit 0' TERM; for i in $$(seq 999); do echo ${name} tick $$i; sleep 1; done`)
    await deploy({ web: ticking('v1') })
    await using following = await start('logs -f web')
    await using dashboard = await start('open --no-browser')
    const [url] = /^http\S+/m.exec(await untilMatch(dashboard.output, /^http\S+\n/m))!
    const browser = await openBrowser(await laptop.pid())
    t.after(browser.close)
    const page = await browser.window()
    await page.goto(url)
    await page.getByRole('link', { name: 'shop/web', exact: true }).first().click()
    const views = [following.output, regionText(page, 'Log of shop/web')]
    const untilShown = (pattern: RegExp) => Promise.all(views.map((it) => untilMatch(it, pattern)))
    await untilShown(/v1 tick/)

    await deploy({ web: ticking('v2') })
    const crashing = running('echo no such table >&2; echo v3 starts; exit 1')
    assert.match(await deploy({ web: crashing }, 1), /\n {2}no such table\n.*--previous/)
    await untilShown(/v3 starts/)
    await h2.docker('restart', 'serfnode-host')
    await untilSettled(h1, 2)
    const last = await h2.docker('logs', '--tail', '1', 'shop-web-1')
    const count = Number(last.split(' ').at(-1))
    for (const text of await untilShown(new RegExp(`${last}\\b`)))
      assert.deepEqual(
        [...text.matchAll(/v2 tick (\d+)/g)].slice(0, count).map(([, tick]) => Number(tick)),
        Array.from({ length: count }, (_, index) => index + 1),
      )
  })

  test('down keeps them, and down -v deletes them on all hosts', async () => {
    await command('down')
    assert.match(
      await command('logs --previous'),
      /bye worker.*bye one.*migrate-1 on h2, release 1/s,
    )
    await command('down -v')
    assert.equal(await command('logs --previous'), 'no replaced or failed container was found\n')
  })
})
