// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { API_TOOLS, buildApiTools, curl } from '../../support/api.ts'
import { testCluster, untilMembers, untilResolved, untilState } from '../../support/cluster.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { handlerFiles } from '../../support/handler-files.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { containerFingerprint, killServices } from '../../support/node.ts'

const API = 'http://127.0.0.1:7380'
const KILLS = 3
const ROUNDS = 5

const FILES = {
  'loops.mjs': `export default { '*'() { while (true) {} } }`,
  'all.sh': '#!/bin/sh\nexec cat /dev/zero',
  'query.ping.sh': '#!/bin/sh\nread word\necho "pong $word"',
}

const yml = JSON.stringify({
  children: {
    stock: { image: BASE, command: 'sleep 1d', init: true },
    curl: { image: API_TOOLS, init: true },
  },
})

describe('names, the pipe, HTTP and queries, used from stock children', () => {
  const cluster = testCluster('surfaces')
  const stock = cluster.child('one', 'stock')
  const tools = cluster.child('one', 'curl')
  const address: Record<string, string> = {}
  let one: string

  before(async () => {
    await buildApiTools()
    const start = (name: string) => {
      const args = name === 'two' ? [] : handlerFiles(`${cluster.folder}`, FILES)
      return cluster.start(name, {
        role: name,
        env: { NODE_NAME: name },
        args,
        ...(name === 'one' && { yml }),
      })
    }
    ;[one] = (await Promise.all([start('one'), start('two')])) as [string, string]
    await untilMembers(one, 2)
    for (const child of [stock, tools]) await untilState(child, 'running')
    for (const name of ['one', 'two']) {
      address[name] = await inside(cluster.container(name), 'sh', '-c', '/me | cut -d: -f1')
      await untilResolved(stock, name, address[name])
    }
    await eventually(assertNamesResolve)
  })
  after(() => cluster[Symbol.dispose]())

  const receivedPayloads = async (node: string): Promise<string[]> => {
    const text = await inside(cluster.container(node), 'serfnode', 'events', '--json')
    return text.split('\n').flatMap((line) => (line ? (JSON.parse(line).payload ?? []) : []))
  }

  /** Names must resolve at every moment; the other interfaces as soon as the agent is back. */
  const assertNamesResolve = async (): Promise<void> => {
    for (const name of ['two', 'two.serf', 'oldest.two.serf', 'two.node.serf']) {
      const { stdout } = await tryDocker(['exec', stock, 'getent', 'ahostsv4', name])
      assert.equal(stdout.split(/\s/)[0], address['two'], name)
    }
  }
  const assertPipeDelivers = async (mark: string): Promise<void> => {
    await inside(stock, 'sh', '-c', `echo '["mark", {"at": "${mark}"}]' > /serfnode/parent`)
    const expected = JSON.stringify({ at: mark })
    await eventually(async () =>
      assert.ok((await receivedPayloads('two')).includes(expected), expected),
    )
  }
  const assertHttpAnswers = async (): Promise<void> => {
    const { status, text } = await curl(tools, '-m', '30', `${API}/v1/services?role=two`)
    assert.equal(status, 200)
    assert.equal(JSON.parse(text).services[0].service_ip, address['two'])
  }
  const assertQueryAnswered = async (word: string): Promise<void> => {
    const query = { name: 'ping', payload: word, filter: { role: 'one' }, timeout_ms: 20_000 }
    const json = ['-H', 'Content-Type: application/json', '-d', JSON.stringify(query)]
    const args = ['-m', '30', ...json]
    const { status, text } = await curl(tools, ...args, `${API}/v1/queries`)
    assert.equal(status, 200, text)
    const { answers } = JSON.parse(text)
    assert.deepEqual(
      answers.map(({ payload }: { payload: string }) => payload.trim()),
      [`pong ${word}`],
    )
  }

  test('work while one handler loops, another floods, and the agent is killed repeatedly', async () => {
    const fingerprints = await Promise.all([stock, tools].map(containerFingerprint))
    for (let kill = 0; kill < KILLS; kill += 1) {
      await killServices(one, 'agent')
      for (let round = 0; round < ROUNDS; round += 1) {
        await assertNamesResolve()
        await eventually(assertHttpAnswers)
        await assertPipeDelivers(`${kill}-${round}`)
        await eventually(() => assertQueryAnswered(`${kill}-${round}`))
      }
    }
    assert.deepEqual(await Promise.all([stock, tools].map(containerFingerprint)), fingerprints)
  })

  test('keep the node small, because the output of handlers is not retained', async () => {
    const memory = await docker('exec', one, 'sh', '-c', 'cat /proc/[0-9]*/status | grep VmRSS')
    const largest = Math.max(...[...memory.matchAll(/(\d+) kB/g)].map(([, kb]) => Number(kb)))
    assert.ok(largest < 150_000, `a process has ${largest} kB`)
  })
})
