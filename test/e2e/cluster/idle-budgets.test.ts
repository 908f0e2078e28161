// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { docker } from '../../support/docker.ts'
import { type DockerProxy, startDockerProxy } from '../../support/docker-proxy.ts'
import { eventually, PATIENCE_MS, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { engineSocket } from '../../support/lab/engine.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, labNode, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { serving } from '../../support/lab/shop.ts'

const MAX_REQUESTS = 24
const MINUTE_MS = 60_000

const server = serving('web')
const entrypoint = server.entrypoint.map((word) => word.replaceAll('$$', '$'))
const FILE = JSON.stringify({ children: { app: { ...server, entrypoint, tmpfs: [] } } })
const MOUNT = ['-v', '/srv/web.yml:/serfnode.yml:ro']

// A host of the lab has an engine on which no other test causes events.
describe('one of two idle nodes of a role', { skip: noLab() }, () => {
  let lab: Lab
  let folder: string
  let engine: DockerProxy
  let node: LabNode
  const processes = async (): Promise<string[]> => {
    const [, ...lines] = (await node.host.docker('top', 'idle', '-o', 'pid,comm')).split('\n')
    return lines.map((line) => line.split(/\s+/)[1] ?? '').sort()
  }
  const fetchFrom = (name: string) =>
    node.inside('node', '-e', `fetch('http://${name}').then((r) => r.text()).then(console.log)`)

  before(async () => {
    lab = await openLab({ hosts: 1 })
    folder = await mkdtemp(join(tmpdir(), 'sntest-idle-'))
    const host = lab.host('h1')
    const upstream = engineSocket(await host.pid())
    engine = await startDockerProxy({ socketPath: join(folder, 'docker.sock'), upstream })
    await host.write('/srv/web.yml', FILE)
    await startNode(host, { role: 'web', args: MOUNT })
    const socket = ['-v', `${engine.socketPath}:/var/run/docker.sock`]
    await host.docker('run', '-d', '--name', 'idle', '-e', 'ROLE=web', ...socket, ...MOUNT, IMAGE)
    node = labNode(host, 'idle')
    await untilMatch(async () => `${await node.resolved('all.web')}`, /^127\.77\./)
  })
  after(async () => {
    await lab?.close()
    await engine?.close()
    await rm(folder, { recursive: true, force: true })
  })

  test('has an image of at most 162 MB above its base', async () => {
    const sizes = await docker('image', 'inspect', '-f', '{{.Size}}', IMAGE, BASE)
    const [image = 0, base = 0] = sizes.split('\n').map(Number)
    assert.ok(image - base <= 162e6, `${image - base} bytes`)
  })

  test('runs the agent, Serf and DNS, a supervisor for each, and no proxy yet', async () => {
    const services = ['MainThread', 'await-client', 'dnsmasq', 'dnsmasq', 'serf']
    const supervisors = ['s6-svscan', ...services.map(() => 's6-supervise')]
    await untilEqual(processes, [...services, ...supervisors].sort())
  })

  test(`comes to at most ${MAX_REQUESTS} requests to the engine in a minute`, async () => {
    const counts: { at: number; count: number }[] = []
    const check = (): void => {
      const at = performance.now()
      counts.push({ at, count: engine.requests.length })
      const start = counts.findLast((each) => each.at <= at - MINUTE_MS)
      assert.ok(start, 'less than a minute has passed')
      const requests = engine.requests.slice(start.count)
      assert.ok(requests.length <= MAX_REQUESTS, requests.join('\n'))
    }
    await eventually(check, { within: 2 * MINUTE_MS + PATIENCE_MS })
  })

  test('starts its proxy for the first connection, also while its agent is down', async () => {
    await node.inside('s6-svc', '-wD', '-d', '/run/service/agent')
    assert.match(await fetchFrom('all.web'), /^web /)
    assert.match(`${await processes()}`, /haproxy/)
    await node.inside('s6-svc', '-u', '/run/service/agent')
  })

  test('reloads that proxy for a new name', async () => {
    for (const role of ['api1', 'api2'])
      await startNode(node.host, { role, env: { ROLE: 'api' }, args: MOUNT })
    await untilMatch(async () => `${await node.resolved('all.api')}`, /^127\.77\./)
    for (const name of ['all.api', 'all.web']) assert.match(await fetchFrom(name), /^web /)
  })

  test('uses the code caches of its image', async () => {
    await node.inside('serfnode', 'version')
    assert.doesNotMatch(await node.host.docker('diff', 'idle'), /\.cache$/m)
    assert.match(await node.inside('ls', '/usr/lib/serfnode'), /agent\.cache.*cli\.cache/s)
  })
})
