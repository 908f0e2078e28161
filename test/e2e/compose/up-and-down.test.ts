// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn, signalCommand, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { lostRequests, recordRequests, run, SHOP_FILE, serving } from '../../support/lab/shop.ts'

const COMPOSE = ['compose', '-f', SHOP_FILE]
const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }

describe('compose up and down', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const write = (services: object) => host.write(SHOP_FILE, JSON.stringify({ services }))
  const compose = (...args: string[]) => run(host, ...COMPOSE, ...args)
  const tryCompose = (...args: string[]) => commandOn(host, [...COMPOSE, ...args])
  const inspect = (service: string, field: string) =>
    host.docker('inspect', '-f', `{{${field}}}`, `shop-${service}-1`)
  const names = async (...flags: string[]): Promise<string[]> =>
    (await host.docker('ps', ...flags, '--format', '{{.Names}}'))
      .split('\n')
      .filter((name) => /^shop-[a-z]+-\d$/.test(name))
      .sort()
  const shop = (text: string) => ({
    web: { ...serving(text), ports: ['8080:80'], depends_on: ['db'] },
    // Only SIGKILL ends it, which would take an hour without --timeout.
    db: { image: BASE, command: 'sleep 1d', stop_grace_period: '1h', volumes: ['/rows'] },
  })

  before(async () => {
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    host = lab.host('h1')
    await write(shop('one'))
  })
  after(() => lab?.close())

  test('down succeeds when nothing runs', () => compose('down').then(() => {}))

  test('create starts nothing, and up --no-deps only the named service', async () => {
    await compose('create')
    assert.deepEqual([await names('-a'), await names()], [['shop-db-1', 'shop-web-1'], []])
    await compose('up', '-d', '--no-deps', 'web')
    assert.deepEqual(await names(), ['shop-web-1'])
  })

  test('when up returns, the name means the new container, and no request was lost', async () => {
    await write(shop('two'))
    const requests = await recordRequests(host, async () => {
      await compose('up', '--wait')
      assert.equal(await host.docker('exec', 'shop-web-1', 'printenv', 'TEXT'), 'two')
    })
    assert.deepEqual(lostRequests(requests), [])
  })

  test('--force-recreate replaces the named service, and a later up does not again', async () => {
    const ids = () => Promise.all([inspect('web', '.Id'), inspect('db', '.Id')])
    const [web, db] = await ids()
    await compose('up', '-d', '--force-recreate', 'web')
    const forced = await ids()
    assert.deepEqual([forced[0] === web, forced[1] === db], [false, true])
    await compose('up', '-d')
    assert.deepEqual(await ids(), forced)
  })

  test('--no-recreate keeps a changed service, and --scale lasts until the next up', async () => {
    await write(shop('three'))
    await compose('up', '-d', '--no-recreate', '--scale', 'web=2')
    assert.equal(await host.docker('exec', 'shop-web-2', 'printenv', 'TEXT'), 'two')
    await write(shop('two'))
    await compose('up', '-d')
    assert.deepEqual(await names(), ['shop-db-1', 'shop-web-1'])
  })

  test('a new container keeps the anonymous volumes, unless they are renewed', async () => {
    await host.docker('exec', 'shop-db-1', 'touch', '/rows/one')
    await compose('up', '-d', '-t', '0', '--always-recreate-deps', 'web')
    assert.equal(await host.docker('exec', 'shop-db-1', 'ls', '/rows'), 'one')
    await compose('up', '-d', '-t', '0', '-V', 'db')
    assert.equal(await host.docker('exec', 'shop-db-1', 'ls', '/rows'), '')
  })

  test('down removes the named services, and none that is not in the file', async () => {
    await compose('down', '-t', '0', 'db')
    assert.deepEqual(await names('-a'), ['shop-web-1'])
    await write({ other: idle })
    const { code, stderr } = await tryCompose('down')
    assert.match(stderr, /has no service of this file, only web/)
    assert.equal(code, 1)
    assert.deepEqual(await names('-a'), ['shop-web-1'])
  })

  const suite = (code: number) => ({
    db: idle,
    test: { image: BASE, command: ['sh', '-c', `echo ran; exit ${code}`], depends_on: ['db'] },
  })

  test('--exit-code-from stops the rest and gives the code of one run, each time', async () => {
    for (const code of [0, 3, 3]) {
      await write(suite(code))
      const result = await tryCompose('up', '--remove-orphans', '--exit-code-from', 'test')
      assert.equal(result.code, code, result.stderr)
      assert.deepEqual(result.stdout.match(/^test-1 +\| .*/gm), ['test-1  | ran'])
      assert.deepEqual([await names(), await inspect('test', '.State.ExitCode')], [[], `${code}`])
    }
  })

  test('in the foreground it ends when the named service has, and Ctrl-C stops the services', async () => {
    assert.match(await compose('up', '--no-log-prefix', 'test'), /^ran$/m)
    assert.deepEqual(await names(), ['shop-db-1'])
    const client = await spawnCommand(host, [...COMPOSE, 'up'], {})
    const closed = once(client, 'close')
    let output = ''
    client.stdout.on('data', (data) => (output += data))
    await untilMatch(() => output, /exited with code 3/)
    await signalCommand(client, 'SIGINT')
    assert.equal((await closed)[0], 130)
    assert.deepEqual(await names(), [])
  })

  test('--wait-timeout gives up on a service that does not become healthy', async () => {
    await host.docker('tag', BASE, 'sick')
    const healthcheck = { test: 'false', start_period: '1h' }
    await write({ db: { ...idle, image: 'sick', healthcheck } })
    const { code, stderr } = await tryCompose('up', '--wait', '--wait-timeout', '1')
    assert.equal(code, 1)
    assert.match(stderr, /shop is not ready after 1 s/)
  })

  test('up fails if another up replaces its release before that is ready', async () => {
    const healthcheck = { test: 'test $$V = second', interval: '1s', start_period: '1h' }
    const release = (V: string) =>
      write({ db: { ...idle, image: 'sick', healthcheck, environment: { V } } })
    await release('first')
    const first = tryCompose('up', '-d')
    await untilMatch(() => run(host, 'history', 'shop/db'), /\$V/)
    await release('second')
    await compose('up', '-d')
    const { code, stderr } = await first
    assert.match(stderr, /error: release \d+ of db was replaced by another command/)
    assert.equal(code, 1)
  })

  test('down --rmi all --remove-orphans leaves neither containers nor images', async () => {
    await compose('down', '--rmi', 'all', '--remove-orphans')
    assert.deepEqual(
      [await host.docker('ps', '-aq'), await host.docker('images', '-q', 'sick')],
      ['', ''],
    )
  })
})
