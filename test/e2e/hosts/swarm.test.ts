// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { snippet } from '../../support/docs.ts'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { untilPartition } from '../../support/lab/cluster.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, labNode, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

const PORT = 80
/** The swarm manager may have to start first, and it replaces one task at a time. */
const CONVERGE_MS = 600_000

/** A node file whose child answers with its version. */
const project = (role: string, version: string): string => {
  const script = `require('http').createServer((_, to) => to.end('${version}')).listen(${PORT})`
  const hello = { image: IMAGE, entrypoint: ['node', '-e', script], ports: [`${PORT}`] }
  return JSON.stringify({
    serfnode: { role },
    children: { hello: { ...hello, stop_signal: 'SIGKILL' } },
  })
}

const build = async (host: LabHost, image: string, yml: string): Promise<void> => {
  const script = `mkdir -p "/srv/$1"; cd "/srv/$1"; cat >serfnode.yml
    printf 'FROM ${IMAGE}\\nCOPY serfnode.yml /\\n' | docker build -q -t "$1" -f - .`
  await host.exec(['sh', '-ec', script, 'sh', image], { input: yml })
}

/** The running containers of a host; `which` are more flags of `docker ps`. */
const containers = async (host: LabHost, ...which: string[]): Promise<string[]> =>
  (await host.docker('ps', ...which, '--format', '{{.Names}}')).split('\n').filter(Boolean).sort()

const tasksOn = async (host: LabHost): Promise<LabNode[]> => {
  const label = 'label=com.docker.swarm.service.name=web'
  return (await containers(host, '--filter', label)).map((name) => labNode(host, name))
}

/** `web-3` for the container `web.3.<id>`. */
const slotName = (container: string): string => container.split('.').slice(0, 2).join('-')

/** The display names of the live members, as one node sees them. */
const aliveOn = async (node: LabNode): Promise<string[]> =>
  (await node.members())
    .filter(({ status }) => status === 'alive')
    .map(({ name }) => name.replace(/\.\w+$/, ''))
    .sort()

/** Requests the service of a role by name. */
const requestService = (node: LabNode, role: string): Promise<string> => {
  const script = `fetch('http://${role}', { signal: AbortSignal.timeout(20000) })
    .then((answer) => answer.text()).then(console.log)`
  return node.inside('node', '-e', script)
}

/** Describes each volume, so that a failure shows whose leftover it is. */
const volumes = async (host: LabHost): Promise<string[]> => {
  const names = (await host.docker('volume', 'ls', '-q')).split('\n').filter(Boolean)
  const describeVolume = async (name: string) => {
    const format = '{{.CreatedAt}} {{.Labels}} {{.Mountpoint}}'
    const details = await host.docker('volume', 'inspect', '--format', format, name)
    return `${details}: ${await host.exec(['ls', '-l', '--full-time', details.split(' ').at(-1) ?? ''])}`
  }
  return Promise.all(names.map(describeVolume))
}

describe('two hosts in a Docker swarm', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost

  const runGuideSection = (heading: string): Promise<string> =>
    h1.exec(['sh', '-ec', snippet('nodes/swarm.md', heading, 'sh')])

  /** Waits until `count` tasks run and see each other, each with one child, and nothing else runs. */
  const untilConverged = (count: number, version: string) =>
    eventually(
      async () => {
        const nodes = (await Promise.all(lab.hosts.map(tasksOn))).flat()
        const slots = nodes.map(({ container }) => slotName(container)).sort()
        assert.equal(new Set(slots).size, count)
        for (const node of nodes) assert.deepEqual(await aliveOn(node), slots)
        for (const node of nodes) assert.equal(await requestService(node, 'web'), version)
        const names = (await Promise.all(lab.hosts.map((host) => containers(host)))).flat()
        const running = names.filter((name) => name.includes('web.'))
        const expected = nodes.flatMap(({ container }) => [container, `hello_app_${container}`])
        assert.deepEqual(running.sort(), expected.sort())
        return nodes
      },
      { within: CONVERGE_MS, every: 200 },
    )

  before(async () => {
    lab = await openLab({ hosts: 2 })
    h1 = lab.host('h1')
    h2 = lab.host('h2')
    const createSwarm = async () => {
      await h1.docker('swarm', 'init', '--advertise-addr', h1.address)
      const token = await h1.docker('swarm', 'join-token', '-q', 'worker')
      await h2.docker('swarm', 'join', '--token', token, `${h1.address}:2377`)
      await runGuideSection('A network for nodes')
    }
    const images = lab.hosts.map(async (host) => {
      await build(host, 'my_serfnode', project('web', 'one'))
      await build(host, 'my_serfnode:2', project('web', 'two'))
      await host.write('/srv/db.yml', project('db', 'db'))
    })
    await Promise.all([createSwarm(), ...images])
    await runGuideSection('A service of nodes')
  })
  after(() => lab?.close())

  test('run nodes that reach each other by name on the overlay, without published ports', async () => {
    const args = ['--network', 'net', '-v', '/srv/db.yml:/serfnode.yml:ro']
    const env = { SERFNODE_CLUSTER: 'plain' }
    const east = await startNode(h1, { role: 'east', args, env })
    await east.inside('/me')
    const PEER = await east.inside('serfnode', 'token')
    const west = await startNode(h2, { role: 'west', args, env: { ...env, PEER } })
    for (const [node, other] of [
      [east, 'west'],
      [west, 'east'],
    ] as const) {
      await eventually(async () => assert.equal(await requestService(node, other), 'db'), {
        every: 200,
      })
      assert.match(
        await node.log(),
        /reach: hosts, 10\.0\.\d+\.\d+:7946; the network net \(overlay\)/,
      )
      assert.equal(await node.host.docker('port', node.container), '')
      assert.deepEqual(await containers(node.host, '-a', '--filter', 'name=_relay'), [])
    }
  })

  test('run a service whose tasks start at once and form one cluster', async () => {
    const nodes = await untilConverged(3, 'one')
    assert.equal(new Set(nodes.map(({ host }) => host.name)).size, 2)
  })

  test('replace a killed task and leave nothing of it', async () => {
    const [killed] = await tasksOn(h2)
    await h2.docker('kill', killed?.container ?? '')
    const nodes = await untilConverged(3, 'one')
    assert.ok(nodes.every(({ container }) => container !== killed?.container))
    // No member counts as missing.
    for (const node of nodes) await untilPartition(node, { split: false })
  })

  test('scale the service down, and update it to a new image', async () => {
    await runGuideSection('Changing it')
    // A stopping task still has its child, while its name already resolves to the new task.
    const state = ['service', 'inspect', '--format', '{{json .UpdateStatus}}', 'web']
    await eventually(async () => assert.match(await h1.docker(...state), /"State":"completed"/), {
      within: CONVERGE_MS,
      every: 200,
    })
    await untilConverged(2, 'two')
  })

  test('keep names correct without a manager, and recover when it is back', async () => {
    const remaining = (await tasksOn(h2)).length
    assert.notEqual(remaining, 0, 'Swarm has put all tasks on the manager')
    await lab.kill('h1')
    await eventually(
      async () => {
        const [node] = await tasksOn(h2)
        assert.ok(node, 'the task on h2 has ended')
        assert.equal((await aliveOn(node)).length, remaining)
        assert.equal(await requestService(node, 'web'), 'two')
      },
      { every: 200 },
    )
    await lab.boot('h1')
    await untilConverged(2, 'two')
  })

  test('leave nothing behind when the service is removed', async () => {
    await runGuideSection('Taking it away')
    // Not `docker rm -fv` on node and child: if the node is removed first, their shared volume stays.
    await Promise.all([h1.serfnode('rm', '-fv', 'east'), h2.serfnode('rm', '-fv', 'west')])
    for (const host of lab.hosts) {
      await eventually(
        async () => {
          assert.deepEqual(await containers(host, '-a'), [])
          assert.deepEqual(await volumes(host), [])
        },
        { every: 200 },
      )
    }
  })
})
