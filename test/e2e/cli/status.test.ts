// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { serfnode } from '../../cli/harness.ts'
import { testCluster } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { untilChild } from '../../support/node.ts'

const MISSING = 'sntest-seeing-no-such-image'
const yml = `serfnode: {role: web}
children:
  app: {image: '${BASE}', command: sleep 1d, init: true, ports: ["5000"]}
  missing: {image: '${MISSING}', pull: never}
`

describe('the status of a node', () => {
  const cluster = testCluster('seeing')
  const [web, other] = [cluster.container('web'), cluster.container('other')]
  after(() => cluster[Symbol.dispose]())
  before(async () => {
    await cluster.start('web', { yml })
    await cluster.start('other', { role: 'proxy' })
    for (const node of [web, other]) await inside(node, '/me')
  })

  /** The result of `serfnode status --json`, run on the host. */
  const status = async (node = web) => {
    const { code, stdout, stderr } = await serfnode(['status', node, '--json'])
    assert.equal(code, 0, stderr)
    return JSON.parse(stdout)
  }
  const until = (check: (status: Record<string, never>) => void) =>
    eventually(async () => check(await status()), { every: 200 })

  test('has its cluster, its children and its published fields, named as in NodeInfo', async () => {
    await untilChild(web, 'app', { state: 'running' })
    await until(({ members }) => assert.deepEqual(members, { alive: 2, failed: 0, left: 0 }))
    await until(({ hidden }) => assert.equal(hidden, 'not running: missing'))
    const report = await eventually(async () => {
      const current = await status()
      // The state changes briefly at each retry.
      assert.equal(current.children[1].state, 'backoff')
      return current
    })
    const [listed] = JSON.parse(
      (await serfnode(['members', '--node', web, '--role', 'web', '--json'])).stdout,
    )
    for (const key of ['id', 'name', 'role', 'serf_ip', 'serf_port', 'timestamp']) {
      assert.equal(report[key], listed[key], key)
    }
    assert.deepEqual(report.ports, { '5000/tcp': ['5000'] })
    assert.deepEqual([report.container, report.phase], [web, 'up'])
    assert.deepEqual([report.agent.state, report.serf.state], ['up', 'up'])
    const [app, missing] = report.children
    assert.deepEqual([app.name, app.state, app.restarts], ['app', 'running', 0])
    assert.ok(Date.parse(app.since) <= Date.now() && Date.parse(missing.next_try) > 0)
    assert.match(missing.last_reason, new RegExp(`${MISSING} is missing \\(.*docker pull`))

    await eventually(async () => {
      const { service_ip, serf_ip, hidden } = await status(other)
      assert.deepEqual([service_ip, hidden], [serf_ip, undefined])
    })
  })

  test('is the same inside the node, and its text fits the terminal', async () => {
    const fromInside = JSON.parse(await inside(web, 'serfnode', 'status', '--json'))
    assert.equal(fromInside.id, (await status()).id)
    const render = async () => (await serfnode(['status', '--node', web], { columns: 80 })).stdout
    const text = await untilMatch(render, /^missing +backoff /m)
    for (const line of text.split('\n')) assert.ok(line.length <= 80, line)
    assert.match(text, /^service {4}hidden, not running: missing$/m)
  })

  test('shows since when the agent and Serf are down, and still reports the rest', async () => {
    const before = Date.now()
    await inside(web, 's6-svc', '-wD', '-T', '60000', '-d', '/run/service/agent')
    const agentDown = await status()
    assert.equal(agentDown.agent.state, 'down')
    // The time may be rounded to whole seconds.
    assert.ok(Date.parse(agentDown.agent.since) > before - 1_000, agentDown.agent.since)
    assert.equal(agentDown.members.alive, 2)
    await inside(web, 's6-svc', '-wD', '-T', '60000', '-d', '/run/service/serf')
    const bothDown = await status()
    assert.equal(bothDown.serf.state, 'down')
    assert.match(bothDown.serf.reason, /^query serf: /)
    assert.equal(bothDown.members, undefined)
    assert.equal(bothDown.children.length, 2)
    await inside(web, 's6-svc', '-u', '/run/service/agent')
    await until(({ agent, serf }: Record<string, { state?: string }>) =>
      assert.deepEqual([agent?.state, serf?.state], ['up', 'up']),
    )
  })

  test('shows since when a hung agent has been silent, and that it has recovered', async () => {
    // Use an idle node, so that nothing else touches its status file.
    const signal = (name: string) =>
      inside(other, 'sh', '-c', `kill -${name} $(s6-svstat -o pid /run/service/agent)`)
    await signal('STOP')
    await inside(other, 'touch', '-d', '1 hour ago', '/run/serfnode/status.json')
    const { agent } = await status(other)
    assert.equal(agent.state, 'silent')
    const silentS = (Date.now() - Date.parse(agent.since)) / 1000
    assert.ok(silentS >= 3_600 && silentS < 7_200, `silent for ${silentS} s`)
    await signal('CONT')
    const assertAgentUp = async () => assert.equal((await status(other)).agent.state, 'up')
    await eventually(assertAgentUp, { every: 500 })
  })

  test('counts and names failed members', async () => {
    const { name } = await status(other)
    await docker('kill', other)
    await until(({ members, failed }) => {
      assert.deepEqual(members, { alive: 1, failed: 1, left: 0 })
      assert.deepEqual(failed, [name])
    })
  })

  test('says how to start a stopped node', async () => {
    const { code, stderr } = await serfnode(['status', other])
    assert.equal(code, 1)
    assert.match(
      stderr,
      new RegExp(`not running \\(exited\\)\nstart it on its machine: docker start ${other}`),
    )
  })
})
