import { join } from 'node:path'
import { ensureProgram, programPath } from '../../scripts/setup/conda.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import { docker, TEST_LABEL, tryDocker } from '../../test/support/docker.ts'
import { BASE, IMAGE } from '../../test/support/images.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import { startNodes } from '../kit/nodes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import type { Figure } from '../report/figure.ts'

const WATCHERS = 100

const NODE_FILE = JSON.stringify({
  serfnode: { consul: true, api: 'control' },
  children: { app: { image: BASE, init: true, command: ['sleep', 'infinity'], expose: [80] } },
})

const labelsOf = ({ cluster }: ScenarioContext): string[] =>
  ['io.serfnode.helper=bench', `${TEST_LABEL}=${cluster.cluster}`].flatMap((label) => [
    '--label',
    label,
  ])

const startConsul = async (context: ScenarioContext): Promise<string> => {
  await ensureProgram('consul', createSteps(), context.signal)
  const name = context.cluster.container('consul')
  const command = [
    '/consul',
    'agent',
    '-dev',
    '-log-level=err',
    '-hcl',
    'disable_update_check = true',
  ]
  await docker(
    'run',
    '-d',
    '--name',
    name,
    ...labelsOf(context),
    '-v',
    `${programPath('consul')}:/consul:ro`,
    BASE,
    ...command,
  )
  await docker(
    'exec',
    name,
    'sh',
    '-c',
    'until /consul kv put ready 1 2>/dev/null; do sleep 0.2; done',
  )
  return name
}

/** Wakes a hundred blocking queries, on a node and on Consul in turn. */
export const consul: Scenario = {
  name: 'consul',
  title: "a change reaches blocking queries of Consul's API",
  run: async (context) => {
    const [node] = await startNodes(context, ['web'], NODE_FILE)
    const peer = await startConsul(context)
    const program = await bundleProgram(
      'blocking-clock/main.ts',
      join(context.cluster.folder, 'clock'),
    )
    const changes = context.amount(10, 2)
    const measure = async (container: string, subject: string): Promise<number[]> => {
      const options = ['--rm', '--network', `container:${container}`, '-v', `${program}:/clock:ro`]
      const command = ['--entrypoint', '/clock', IMAGE, subject, `${WATCHERS}`, `${changes}`]
      const { code, stdout, stderr } = await tryDocker(
        ['run', ...options, ...labelsOf(context), ...command],
        300_000,
      )
      if (code !== 0) throw new Error(`clock: exit ${code}: ${stderr}`)
      return JSON.parse(stdout)
    }
    const compare = async (
      ours: string,
      theirs: string,
      text: Pick<Figure, 'name' | 'measured'>,
    ): Promise<Figure> => {
      const [samples, plain] = [[] as number[], [] as number[]]
      for (let run = 0; run < context.runs(5); run++) {
        context.note(`${ours}, run ${run + 1}`)
        samples.push(...(await measure(node!.container, ours)))
        plain.push(...(await measure(peer, theirs)))
      }
      const baseline = { what: 'Consul 1.7.3 with -dev', samples: plain }
      return { ...text, unit: 'ms', samples, plain: baseline, target: { of: 'p95', atMost: 50 } }
    }
    const method = `until a query has its new answer; one sample for each of ${WATCHERS} queries and ${changes} changes a run, all from one client on the same machine`
    return [
      await compare('key', 'key', {
        name: `a new value reaches ${WATCHERS} blocking queries`,
        measured: `from the start of PUT /v1/kv/KEY ${method}`,
      }),
      await compare('role', 'service', {
        name: `a withdrawn instance reaches ${WATCHERS} blocking queries`,
        measured: `from the start of POST /v1/drain, or for Consul of the deregistration, ${method}`,
      }),
    ]
  },
}
