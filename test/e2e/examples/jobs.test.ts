// @test tier=slow needs=docker,example:jobs shares=demo

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { jobs } from '../../../scripts/demo/jobs/demo.ts'
import { createDockerCli } from '../../../scripts/setup/docker.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { runShown, snippet } from '../../support/readme.ts'

const PAGE = '../examples/jobs/README.md'

const run = async (heading: string): Promise<void> => {
  const { code, output } = await runShown(`set -e\n${snippet(PAGE, heading, 'sh')}`)
  assert.equal(code, 0, output)
}

const ask = async (path: string, body?: string) => {
  const data = body === undefined ? '' : ` -d '${body}'`
  const line = `curl -sS -m 30 -w '%{http_code}' localhost:8080${path}${data}`
  const [facts = '', status] = (await runShown(line)).output.split('\n')
  return { status: Number(status), facts: JSON.parse(facts) }
}

const untilWorkers = (live: number) =>
  eventually(async () => assert.equal((await ask('/workers')).facts.live, live), { every: 100 })

describe('the jobs of the example, by the lines of its page', () => {
  const filters = ['--filter', 'name=^/jobs-', '--filter', 'name=_app_jobs-']
  const taken = () => docker('ps', '-a', '--format', '{{.Names}}', ...filters)
  let isOurs = false

  before(async () => {
    assert.equal(await taken(), '', 'may be in use; npm run demo -- jobs --stop')
    isOurs = true
    await run('Run it')
  })
  after(async () => {
    if (!isOurs) return
    try {
      await run('Take it away')
      assert.equal(await taken(), '')
    } finally {
      // Of lines that ended halfway.
      const left = (await taken()).split('\n').filter(Boolean)
      if (left.length > 0) await tryDocker(['rm', '-fv', ...left])
      await tryDocker(['volume', 'rm', '-f', 'serfnode-example-jobs'])
    }
  })

  test('are done, and what is none is refused', async () => {
    await untilWorkers(2)
    const { status, facts } = await ask('/jobs', '{"number": 91}')
    assert.equal(status, 202)
    const done = { id: facts.id, state: 'done', factors: [7, 13] }
    await eventually(async () => assert.deepEqual((await ask(`/jobs/${facts.id}`)).facts, done), {
      every: 100,
    })
    for (const bad of ['{"number": "91"}', '{"number": 1}', '[]', 'x']) {
      assert.equal((await ask('/jobs', bad)).status, 400, bad)
    }
    for (const id of ['1-1', 'x']) assert.equal((await ask(`/jobs/${id}`)).status, 404)
  })

  test('outlive their queue, which is removed while they are done, and run again', async () => {
    const { facts } = await ask('/jobs', '{"number": 15}')
    await docker('rm', '-f', 'jobs-queue')
    const [line = ''] = snippet(PAGE, 'Run it', 'sh').split('\n')
    await runShown(line)
    await eventually(
      async () => {
        assert.deepEqual((await ask(`/jobs/${facts.id}`)).facts.factors, [3, 5])
      },
      { every: 100 },
    )
  })

  test('are begun by the demo with the same lines', async () => {
    const engine = createDockerCli('/var/run/docker.sock')
    const commands = jobs.nodes.map((node) => node.run(engine, node.port?.host))
    const lines = (await Promise.all(commands)).flatMap((command) => command.lines)
    assert.equal(`${lines.join('\n')}\n`, snippet(PAGE, 'Run it', 'sh'))
  })
})
