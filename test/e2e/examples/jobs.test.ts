// @test tier=slow needs=docker,example:jobs shares=demo

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { jobs } from '../../../scripts/demo/jobs/demo.ts'
import { createDockerCli } from '../../../scripts/setup/docker.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import { runDocCommand, snippet } from '../../support/docs.ts'
import { eventually } from '../../support/eventually.ts'

const README = '../examples/jobs/README.md'

const run = async (heading: string): Promise<void> => {
  const { code, output } = await runDocCommand(`set -e\n${snippet(README, heading, 'sh')}`)
  assert.equal(code, 0, output)
}

const request = async (path: string, body?: string) => {
  const data = body === undefined ? '' : ` -d '${body}'`
  const line = `curl -sS -m 30 -w '%{http_code}' localhost:8080${path}${data}`
  const [json = '', status] = (await runDocCommand(line)).output.split('\n')
  return { status: Number(status), reply: JSON.parse(json) }
}

const untilWorkers = (live: number) =>
  eventually(async () => assert.equal((await request('/workers')).reply.live, live), { every: 100 })

describe('the jobs example, run with the commands of its README', () => {
  const filters = ['--filter', 'name=^/jobs-', '--filter', 'name=_app_jobs-']
  const existingContainers = () => docker('ps', '-a', '--format', '{{.Names}}', ...filters)
  let isOurs = false

  before(async () => {
    assert.equal(await existingContainers(), '', 'may be in use; npm run demo -- jobs --stop')
    isOurs = true
    await run('Run it')
  })
  after(async () => {
    if (!isOurs) return
    try {
      await run('Take it away')
      assert.equal(await existingContainers(), '')
    } finally {
      // Leftovers of commands that failed halfway.
      const leftovers = (await existingContainers()).split('\n').filter(Boolean)
      if (leftovers.length > 0) await tryDocker(['rm', '-fv', ...leftovers])
      await tryDocker(['volume', 'rm', '-f', 'serfnode-example-jobs'])
    }
  })

  test('finishes valid jobs and refuses invalid ones', async () => {
    await untilWorkers(2)
    const { status, reply } = await request('/jobs', '{"number": 91}')
    assert.equal(status, 202)
    const done = { id: reply.id, state: 'done', factors: [7, 13] }
    await eventually(
      async () => assert.deepEqual((await request(`/jobs/${reply.id}`)).reply, done),
      {
        every: 100,
      },
    )
    for (const bad of ['{"number": "91"}', '{"number": 1}', '[]', 'x']) {
      assert.equal((await request('/jobs', bad)).status, 400, bad)
    }
    for (const id of ['1-1', 'x']) assert.equal((await request(`/jobs/${id}`)).status, 404)
  })

  test('keeps a job when its queue is removed and started again', async () => {
    const { reply } = await request('/jobs', '{"number": 15}')
    await docker('rm', '-f', 'jobs-queue')
    const [line = ''] = snippet(README, 'Run it', 'sh').split('\n')
    await runDocCommand(line)
    await eventually(
      async () => {
        assert.deepEqual((await request(`/jobs/${reply.id}`)).reply.factors, [3, 5])
      },
      { every: 100 },
    )
  })

  test('is started by the demo with the same commands', async () => {
    const engine = createDockerCli('/var/run/docker.sock')
    const commands = jobs.nodes.map((node) => node.run(engine, node.port?.host))
    const lines = (await Promise.all(commands)).flatMap((command) => command.lines)
    assert.equal(`${lines.join('\n')}\n`, snippet(README, 'Run it', 'sh'))
  })
})
