// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { API_TOOLS, buildApiTools } from '../../support/api.ts'
import { containerAddress, testCluster, untilState } from '../../support/cluster.ts'
import { untilLookup } from '../../support/dns.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { inside } from '../../support/inside.ts'
import { untilLogged } from '../../support/node.ts'
import { snippet } from '../../support/readme.ts'

/** Python runs in a child; Node in the node, which has the same network and folder. */
describe('the lines of the pages on names and events do what they say', () => {
  const cluster = testCluster('pages')
  const child = cluster.child('db', 'tools')
  let db: string

  before(async () => {
    await buildApiTools()
    const tools = { image: API_TOOLS, init: true, ports: ['5432'] }
    db = await cluster.start('db', { role: 'db', yml: JSON.stringify({ children: { tools } }) })
    await untilState(child, 'running')
    await untilLookup(child, 'getent', 'db.serf', [await containerAddress(db)])
    // Its name is there before its serf is.
    await untilLogged(db, /other nodes now see the service/)
  })
  after(() => cluster[Symbol.dispose]())

  const runNode = (text: string) => inside(db, 'node', '--input-type=module', '-e', text)
  const runPython = (text: string) => inside(child, 'python3', '-c', text)

  test('names: Python finds the address, Node the port', async () => {
    const found = await runPython(snippet('nodes/discovery.md', 'From programs', 'python'))
    assert.match(found, new RegExp(`'${await containerAddress(db)}', 5432`))
    await untilMatch(
      () => runNode(snippet('nodes/discovery.md', 'From programs', 'js')),
      /port: 5432/,
    )
  })

  test('the pipe: an event from sh, Python and Node', async () => {
    const ways = {
      sh: (text: string) => inside(child, 'sh', '-c', text),
      python: runPython,
      js: runNode,
    }
    for (const [at, [language, run]] of Object.entries(ways).entries()) {
      await run(snippet('nodes/events.md', 'The pipe', language))
      await eventually(async () => {
        const lines = (await inside(db, 'serfnode', 'events', '--json')).split('\n')
        const heard = lines.filter((line) => line.includes('"via":"pipe"'))
        assert.equal(heard.length, at + 1, language)
        assert.deepEqual(JSON.parse(JSON.parse(heard.at(-1) ?? '').payload), { version: 3 })
      })
    }
  })
})
