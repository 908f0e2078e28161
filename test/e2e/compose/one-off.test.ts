// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import {
  commandOn,
  commandOnTerminal,
  signalCommand,
  spawnCommand,
} from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, joinHosts, run, SHOP_FILE, serving } from '../../support/lab/shop.ts'

const COMPOSE = ['compose', '-f', SHOP_FILE]
const idle = { command: 'sleep 1d', stop_signal: 'SIGKILL' }
const onH2 = { placement: { constraints: ['node.hostname == h2'] } }

const FILE = {
  services: {
    api: serving('api'),
    web: { ...serving('web'), ports: ['8080:80'], depends_on: ['api'], secrets: ['key'] },
    // Only h1 has this image.
    seed: { ...idle, image: 'only-h1', profiles: ['tools'], volumes: ['rows:/rows'], deploy: onH2 },
    db: { ...idle, image: BASE, volumes: ['rows:/rows'] },
  },
  volumes: { rows: {} },
  secrets: { key: { file: './key' } },
}

const ASK_API = `use IO::Socket; $s = IO::Socket::INET->new("api:80") or die; print $s "GET / HTTP/1.0\\r\\n\\r\\n"; print((<$s>)[-1])`

describe('compose run on two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const composeRun = (...args: string[]) => commandOn(h1, [...COMPOSE, 'run', ...args])
  const oneOffs = (host: LabHost): Promise<string> =>
    host.docker('ps', '-a', '-f', 'label=com.docker.compose.oneoff=True', '--format', '{{.Names}}')

  /** Starts `run --rm SERVICE sh -c SCRIPT`, and resolves when the script has printed something. */
  const startScript = async (service: string, script: string) => {
    const argv = [...COMPOSE, 'run', '--rm', service, 'sh', '-c', script]
    const client = await spawnCommand(h1, argv, {})
    const output = { stdout: '', stderr: '' }
    client.stdout.on('data', (data) => (output.stdout += data))
    client.stderr.on('data', (data) => (output.stderr += data))
    const code = once(client, 'close').then(([exitCode]) => exitCode)
    await eventually(async () => assert.notEqual(output.stdout, '', output.stderr))
    return { client, output, code }
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    h1 = lab.host('h1')
    h2 = lab.host('h2')
    await h1.write(SHOP_FILE, JSON.stringify(FILE))
    await h1.write('/srv/shop/key', 'sesame')
    await h1.docker('create', '--name', 'template', BASE, 'true')
    await h1.docker('commit', '-c', 'ENV ONLY=h1', 'template', 'only-h1')
  })
  after(() => lab?.close())

  test('before any up, it starts the dependencies but not the service, and reaches them by name', async () => {
    const { code, stdout, stderr } = await composeRun(
      '--rm',
      '--entrypoint',
      'perl',
      'web',
      '-e',
      ASK_API,
    )
    assert.equal(code, 0, stderr)
    assert.match(stdout, /^api \w+$/)
    assert.equal(
      await h1.docker('ps', '-a', '-f', 'name=shop-', '--format', '{{.Names}}'),
      'shop-api-1',
    )
  })

  test("it has the service's settings and secrets, and the overrides of the command line", async () => {
    const script =
      'echo $TEXT $A $(cat /run/secrets/key /in/key) $(id -u) $PWD; echo oops >&2; exit 7'
    const flags = ['--rm', '-q', '-e', 'A=1', '-u', '12', '-w', '/tmp', '-v', '/srv/shop:/in:ro']
    assert.deepEqual(
      await composeRun(...flags, '--entrypoint', 'sh -c', 'web', script).then(
        ({ code, stdout, stderr }) => [code, stdout, stderr],
      ),
      [7, 'web 1 sesamesesame 12 /tmp\n', 'oops\n'],
    )
  })

  test('it runs on a host that meets its constraints, with its image, stdin and signals', async () => {
    await joinHosts(h1, [h2])
    const script = 'trap "exit 9" TERM; echo $ONLY; cat > /rows/seeded; echo read; sleep 1d & wait'
    const started = await startScript('seed', script)
    assert.match(await oneOffs(h2), /^shop-seed-run-[0-9a-f]{12}$/)
    started.client.stdin.end('first row')
    await eventually(async () => assert.equal(started.output.stdout, 'h1\nread\n'))
    await signalCommand(started.client, 'SIGTERM')
    assert.equal(await started.code, 9)
    assert.equal(await oneOffs(h2), '')
  })

  test('a later up finds the volume that it has created on the other host', async () => {
    await run(h1, ...COMPOSE, 'up', '-d')
    assert.equal(await h2.docker('exec', 'shop-db-1', 'cat', '/rows/seeded'), 'first row')
  })

  test('on a terminal it gets one of the same size, on the host that has its volume', async () => {
    using terminal = await commandOnTerminal(h1, [...COMPOSE, 'run', '--rm', 'db', 'sh'])
    await untilMatch(terminal.output, /# $/m)
    terminal.type('stty size; cat /rows/seeded; exit 4\r')
    assert.equal(await terminal.ended, 4)
    assert.match(terminal.output(), /24 100\s+first row/)
  })

  test('it is removed when its client is killed', async () => {
    const started = await startScript('db', 'echo up; sleep 1d')
    await signalCommand(started.client, 'SIGKILL')
    await untilMatch(() => oneOffs(h2), /^$/)
  })

  test('a detached one gets no connections, and up leaves it alone', async () => {
    const flags = ['-d', '--name', 'extra', '-l', 'a=b', '-e', 'TEXT=extra', '-p', '8081:80']
    const { stdout } = await composeRun(...flags, 'web')
    assert.equal(
      await h1.docker('inspect', '-f', '{{.Id}} {{.Config.Labels.a}}', 'extra'),
      `${stdout.trim()} b`,
    )
    const curl = ['curl', '-sS', '--noproxy', '*', '-m', '30', 'http://127.0.0.1:8081']
    await untilMatch(() => h1.exec(curl), /^extra /)
    await run(h1, ...COMPOSE, 'up', '-d', '--remove-orphans')
    for (let count = 0; count < 4; count++) assert.match(await fetchShop(h1), /^web /)
    assert.equal(await oneOffs(h1), 'extra')
  })

  test('a cut-off host removes it, and no other host runs one on an empty volume', async () => {
    const started = await startScript('db', 'echo up; sleep 1d')
    await lab.cut({ host: 'h2', how: 'link' })
    await untilMatch(() => oneOffs(h2), /^$/)
    const { code, stderr } = await composeRun('--rm', 'db', 'true')
    assert.equal(code, 1)
    assert.match(stderr, /its data is on h2, but h2 is unreachable/)
    assert.equal(await h1.docker('volume', 'ls', '-q', '-f', 'name=shop_'), '')
    assert.equal(await started.code, 1)
    assert.match(started.output.stderr, /lost the connection to h2/)
  })

  test('down removes one-off containers only with --remove-orphans', async () => {
    await run(h1, ...COMPOSE, 'down')
    assert.equal(await oneOffs(h1), 'extra')
    await run(h1, ...COMPOSE, 'down', '--remove-orphans')
    assert.equal(await oneOffs(h1), '')
  })

  test('serfnode run with a service points to compose run', async () => {
    const argv = ['run', '--rm', 'seed', 'sh', '-c', 'true']
    const { code, stderr } = await commandOn(h1, argv, { COMPOSE_FILE: SHOP_FILE })
    assert.equal(code, 2)
    assert.match(stderr, /serfnode compose run --rm seed/)
  })
})
