// @test tier=slow needs=docker,compose

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { commandOnTerminal, signalCommand, spawnCommand } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, serving, up } from '../../support/lab/shop.ts'
import { realCompose } from '../../support/real-compose.ts'

const on = (host: string) => ({
  ...serving(host),
  mem_limit: '100m',
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})
const parseLines = (text: string) =>
  text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
const COMPOSE = ['compose', '-f', SHOP_FILE]
const PAST = ['events', '--since', '1h', '--until', '0s']

describe('compose events and stats', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let events: Awaited<ReturnType<typeof follow>>
  let stats: typeof events
  const ours = (...words: string[]) => run(h1, ...COMPOSE, ...words)
  /** Compose reads our containers by their labels. It fails when the engine ends the events. */
  const real = async (...words: string[]) => {
    const compose = ['env', '-C', '/srv/shop', await realCompose()]
    const { stdout, stderr } = await h1.tryExec([...compose, ...words])
    assert.notEqual(stdout, '', stderr)
    return stdout.trim()
  }
  const follow = async (...words: string[]) => {
    const child = await spawnCommand(h1, [...COMPOSE, ...words], {})
    const command = { child, stdout: '', stderr: '', ended: once(child, 'close') }
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].on('data', (part) => {
        command[stream] += part
      })
    return command
  }

  before(async () => {
    lab = await openLab({ hosts: 2 })
    h1 = lab.host('h1')
    await up(h1, { services: { near: on('h1') } })
    events = await follow('events', '--json', '--since', '1h')
    stats = await follow('stats', '--format', 'table {{.Name}}@{{.Host}}')
  })
  after(() => lab?.close())

  test('print events as Compose does', async () => {
    const shape = (text: string) => text.replace(/\(.*\)/g, '()').replace(/\.\d{6} /g, ' ')
    assert.equal(shape(await ours(...PAST)), shape(await real(...PAST)))
    const essence = (text: string) =>
      parseLines(text).map(({ host: _, attributes, time, ...rest }) => [
        rest,
        attributes.name,
        time.replace(/\.\d+/, ''),
      ])
    assert.deepEqual(essence(await ours(...PAST, '--json')), essence(await real(...PAST, '--json')))
    assert.equal(await ours('events', '--since', '0s', '--until', `${Date.now() / 1000 + 8}`), '')
  })

  test('print statistics as Compose does', async () => {
    const both = (...flags: string[]) =>
      Promise.all([ours, real].map((tool) => tool('stats', '--no-stream', ...flags)))
    const headers = (await both()).map((text) => text.split('\n')[0]?.split(/ {2,}/))
    assert.deepEqual(headers[0], headers[1])
    const [{ Host, ...a }, b] = (await both('--format', 'json')).map((text) => JSON.parse(text))
    assert.deepEqual([Host, Object.keys(a)], ['h1', Object.keys(b)])
    for (const field of ['Container', 'ID', 'Name', 'PIDs']) assert.equal(a[field], b[field], field)
    assert.equal(a.MemUsage.split('/')[1], b.MemUsage.split('/')[1])
  })

  test('follow a new replica on a new host', async () => {
    await joinHosts(h1, [lab.host('h2')])
    await up(h1, { services: { near: on('h1'), far: on('h2') } })
    await untilMatch(() => events.stdout, /"action":"start".*"host":"h2".*"service":"far"/)
    await untilMatch(() => stats.stdout, /shop-far-1@h2\nshop-near-1@h1/)
    assert.match(await ours('stats', '--no-stream', 'far'), /HOST\n.* shop-far-1 .* h2$/)
    assert.doesNotMatch(await ours(...PAST, 'far'), /near/)
  })

  test('say that a host is unreachable, and print its events once it is back', async () => {
    const terminal = await commandOnTerminal(h1, [...COMPOSE, 'stats'])
    await untilMatch(() => terminal.lines().join('\n'), /shop-far-1/)
    await lab.split(['h1'], ['h2'])
    await untilMatch(() => events.stderr, /the events of h2 pause/)
    await untilMatch(() => stats.stderr, /the statistics of h2 pause/)
    const frame = await untilMatch(
      () => terminal.lines().join('\n'),
      /no answer from h2.*shop-near-1/s,
    )
    assert.doesNotMatch(frame, /shop-far-1/)
    terminal.type('\x03')
    await terminal.ended
    await lab.host('h2').docker('exec', 'shop-far-1', 'echo', 'meanwhile')
    stats.stdout = ''
    await lab.heal()
    await untilMatch(() => events.stdout, /exec_start: echo meanwhile/)
    await untilMatch(() => stats.stdout, /shop-far-1@h2/)
    const lines = events.stdout.split('\n')
    assert.deepEqual(lines, [...new Set(lines)])
  })

  test('list a stopped container only with --all, and end at Ctrl-C', async () => {
    await ours('stop', 'near')
    const line = ['stats', '--no-stream', '--format', '{{.Name}} {{.MemUsage}}', 'near']
    assert.equal(await ours(...line), '')
    assert.equal(await ours(...line, '--all'), 'shop-near-1 0B / 0B')
    for (const { child, ended } of [events, stats]) {
      await signalCommand(child, 'SIGINT')
      assert.equal((await ended)[0], 130)
    }
  })
})
