import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '../test/support/eventually.ts'
import { PACKAGE_FILE } from '../test/support/lab/laptop.ts'
import { publicAddress } from '../test/support/lab/server-networks.ts'
import { DOMAIN, openRentedServers } from '../test/support/shop/rented-servers.ts'
import { type RecordedStep, renderRecording } from './recording/render-recording.ts'
import { toTerminalLines } from './recording/terminal-lines.ts'
import { ensureEngine } from './setup/engine.ts'
import { ensureImage } from './setup/image.ts'
import { ROOT } from './setup/paths.ts'
import { createSteps } from './setup/steps.ts'
import { stopSignal } from './setup/stop-signal.ts'
import { provide } from './test/provision.ts'

// node scripts/with-deps.mjs scripts/readme-recording.ts
//
// Records docs/pictures/failover.svg on the laptop of a lab: a deploy, and the death of a server. Needs root.
// It writes nothing if a command fails, or does not show what the picture is meant to show.
const COMPOSE_FILE = `name: site
services:
  web:
    image: nginx
    scale: 2
    x-serfnode: { ingress: ${DOMAIN} }
`
/** The name has the address of each server, so curl must give up on that of a dead one. */
const CURL = `curl -s --connect-timeout 5 https://${DOMAIN} | grep title`
const PS = String.raw`serfnode compose ps --format "table {{.Name}}\t{{.Status}}\t{{.Host}}"`
/** The width of the laptop's terminal. */
const COLUMNS = 100

const [signal, steps] = [stopSignal(), createSteps()]
const { docker } = await ensureEngine(steps, 'demo', signal)
const image = await ensureImage(
  { docker, arch: process.arch === 'arm64' ? 'arm64' : 'x64', steps },
  signal,
)
await provide('pebble', { docker, steps, ...image }, signal)
const rented = await steps.step('start three servers and a laptop', () => openRentedServers())
const { laptop, servers, lab } = rented
const recorded: RecordedStep[] = []
let beganAt: number | undefined

const clock = (): number => {
  beganAt ??= performance.now()
  return performance.now() - beganAt
}

/** Runs a command on the laptop's terminal, and returns the text that stays there. */
const type = (text: string): Promise<string> =>
  steps.step(text, async () => {
    signal.throwIfAborted()
    const atMs = clock()
    using terminal = await laptop.terminal(text)
    assert.equal(await terminal.ended, 0, terminal.output())
    // The first line names the terminal.
    const output = toTerminalLines(terminal.output().replace(/^.*\r\n/, ''), COLUMNS)
    recorded.push({ type: 'command', atMs, endMs: clock(), text, output })
    return output.map((spans) => spans.map((span) => span.text).join('')).join('\n')
  })

const listReplicaHosts = (listing: string): string[] =>
  [...listing.matchAll(/^site-web-\d +Up .* (h\d) *$/gm)].map(([, name = '']) => name)

try {
  await steps.step('make the cluster', async () => {
    await laptop.host.exec(['sh', '-ec', 'ln -s "$(command -v grep)" /srv/bin'])
    await laptop.host.write('/srv/shop/compose.yaml', COMPOSE_FILE)
    await laptop.shell(`npm install -g --offline ${PACKAGE_FILE}`)
    const logins = servers.map((server) => `root@${publicAddress(server)}`)
    await rented.follow(
      `serfnode host add --new shop ${logins.join(' ')}\nserfnode context use shop`,
    )
  })
  await type('serfnode up')
  const before = listReplicaHosts(await type(PS))
  // Never h1, through which the laptop reaches the cluster.
  const victim = before.find((name) => name !== 'h1') ?? assert.fail(`web runs on ${before}`)

  await lab.kill(victim)
  recorded.push({ type: 'event', atMs: clock(), text: `the server ${victim} loses power` })
  assert.match(await type(CURL), /Welcome to nginx/)

  const spare = servers.find(({ name }) => !before.includes(name))!
  await steps.step(`wait for the replica on ${spare.name}`, () =>
    eventually(async () => assert.match(await spare.docker('ps'), /site-web/), { every: 500 }),
  )
  // A listing that came too early is left out. The clock shows when the next one was typed.
  await eventually(async () => {
    const after = listReplicaHosts(await type(PS))
    if (after.length === 2 && after.includes(spare.name)) return
    recorded.pop()
    assert.fail(`web runs on ${after.join(', ')}`)
  })
} finally {
  await rented.close()
}

await writeFile(
  join(ROOT, 'docs/pictures/failover.svg'),
  renderRecording({
    caption:
      'Two nginx on three simulated servers. Waits are shortened; the real time is on the right.',
    description:
      'serfnode up deploys a site. A server loses power, the site still answers, and its replica runs on another server.',
    steps: recorded,
  }),
)
