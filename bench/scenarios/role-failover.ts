import { IMAGE } from '../../test/support/images.ts'
import { startNode } from '../../test/support/lab/nodes.ts'
import { manyRequests, type RequestTally } from '../../test/support/many-requests.ts'
import type { Scenario } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'

const PORT = 8080
const SERVER = `require('http').createServer((_, to) => to.end(process.env.HOSTNAME)).listen(${PORT})`
const REQUESTS = 200

/** The host of one of two members loses power while a client sends requests to `all.web`. */
export const roleFailover: Scenario = {
  name: 'shared',
  title: 'a member of a role dies',
  run: (context) =>
    withLab(context, 3, async (lab) => {
      const { signal } = context
      const app = { image: IMAGE, entrypoint: ['node', '-e', SERVER], stop_signal: 'SIGKILL' }
      const yml = JSON.stringify({ children: { app: { ...app, expose: [PORT] } } })
      const start = async (name: string, role: string, env: Record<string, string>) => {
        const host = lab.host(name)
        await host.write('/srv/node.yml', yml)
        const args = ['--restart', 'always', '-v', '/srv/node.yml:/serfnode.yml:ro']
        return startNode(host, { role, env, args })
      }
      const client = await start('h1', 'client', { SERFNODE_REACH: 'hosts' })
      const token = () => client.inside('serfnode', 'token').catch(() => undefined)
      const PEER = await until('the node has a token', token, { signal, withinMs: 30_000 })
      for (const host of ['h2', 'h3']) await start(host, 'web', { PEER })
      const sendRequests = (count: number): Promise<RequestTally> =>
        manyRequests(client.inside, `http://all.web:${PORT}`, { count, atOnce: 1 })
      const bothAnswer = async () => {
        const { answers } = await sendRequests(10)
        return Object.keys(answers).length === 2 || undefined
      }
      const [slowest, lost]: [number[], number[]] = [[], []]
      const abortNote = await runSeries(context, 'a member dies', context.runs(10), async () => {
        await until('both answer', bothAnswer, { signal, withinMs: 120_000, everyMs: 500 })
        await lab.kill('h3')
        const { slowestMs, errors } = await sendRequests(REQUESTS)
        slowest.push(slowestMs / 1_000)
        lost.push(Object.values(errors).reduce((sum, count) => sum + count, 0))
        await lab.boot('h3')
      })
      const requestText = `${REQUESTS} requests to \`all.web\`, sequential and each on a new connection, that begin when the host of one of two members has lost power${abortNote}`
      return [
        {
          name: 'a member dies: the slowest request',
          measured: `the slowest of ${requestText}`,
          unit: 's',
          samples: slowest,
          target: { of: 'max', atMost: 1.5 },
        },
        {
          name: 'a member dies: lost requests',
          measured: `how many were not answered of ${requestText}`,
          unit: '',
          samples: lost,
          target: { of: 'max', atMost: 0 },
        },
      ]
    }),
}
