// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { API_TOOLS, buildApiTools } from '../../support/api.ts'
import { containerAddress, testCluster, untilState } from '../../support/cluster.ts'
import { untilLookup } from '../../support/dns.ts'
import { snippet } from '../../support/docs.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { inside } from '../../support/inside.ts'
import { untilLogged } from '../../support/node.ts'

// Python runs in a child. Node.js runs in the node, which has the same network and shared folder.
describe('the code in the guides on discovery and events', () => {
  const cluster = testCluster('pages')
  const child = cluster.child('db', 'tools')
  let db: string

  before(async () => {
    await buildApiTools()
    const tools = { image: API_TOOLS, init: true, ports: ['5432'] }
    db = await cluster.start('db', { role: 'db', yml: JSON.stringify({ children: { tools } }) })
    await untilState(child, 'running')
    await untilLookup(child, 'getent', 'db.serf', [await containerAddress(db)])
    // The name resolves before Serf is up.
    await untilLogged(db, /other nodes now see the service/)
  })
  after(() => cluster[Symbol.dispose]())

  const runNode = (text: string) => inside(db, 'node', '--input-type=module', '-e', text)
  const runPython = (text: string) => inside(child, 'python3', '-c', text)

  test('finds an address from Python and a port from Node.js', async () => {
    const output = await runPython(snippet('nodes/discovery.md', 'From programs', 'python'))
    assert.match(output, new RegExp(`'${await containerAddress(db)}', 5432`))
    await untilMatch(
      () => runNode(snippet('nodes/discovery.md', 'From programs', 'js')),
      /port: 5432/,
    )
  })

  test('writes an event to the pipe from sh, Python and Node.js', async () => {
    const runners = {
      sh: (text: string) => inside(child, 'sh', '-c', text),
      python: runPython,
      js: runNode,
    }
    for (const [index, [language, run]] of Object.entries(runners).entries()) {
      await run(snippet('nodes/events.md', 'The pipe', language))
      await eventually(async () => {
        const lines = (await inside(db, 'serfnode', 'events', '--json')).split('\n')
        const received = lines.filter((line) => line.includes('"via":"pipe"'))
        assert.equal(received.length, index + 1, language)
        assert.deepEqual(JSON.parse(JSON.parse(received.at(-1) ?? '').payload), { version: 3 })
      })
    }
  })
})
