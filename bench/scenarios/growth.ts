import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { HostPassCost } from '../host-pass/main.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import type { Scenario } from '../kit/scenario.ts'
import { type Figure, withRatio } from '../report/figure.ts'

const SETUP =
  'one of three simulated hosts, with ten replicas of each service on one network: the real scheduler, catalog and router configuration, without containers and, like the agent, without optimizing compilers'

/** What a host computes and keeps at the usual size, and at ten times that. */
export const growth: Scenario = {
  name: 'growth',
  title: '200 services with 2,000 replicas',
  run: async ({ cluster, runs, signal }) => {
    const program = await bundleProgram('host-pass/main.ts', join(cluster.folder, 'host-pass'))
    const measure = async (services: number): Promise<HostPassCost> => {
      const args = ['--expose-gc', '--no-opt', program, `${services}`, `${runs(7)}`]
      const options = { signal, timeout: 600_000 }
      return JSON.parse((await promisify(execFile)(process.execPath, args, options)).stdout)
    }
    const [usual, large] = [await measure(20), await measure(200)]
    const compare = (unit: keyof HostPassCost, name: string, measured: string): Figure[] =>
      withRatio(
        {
          name: `2,000 replicas: ${name}`,
          measured,
          unit,
          samples: large[unit],
          plain: { what: '200 replicas', samples: usual[unit] },
        },
        10,
      )
    return [
      ...compare('ms', 'CPU time of a change', `scaling one service, on ${SETUP}`),
      ...compare('MB', 'memory of the state', 'the live heap that this state adds, for each host'),
    ]
  },
}
