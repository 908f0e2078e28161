import { pause } from '../../src/lib/time.ts'
import type { docker } from '../../test/support/docker.ts'
import { serving } from '../../test/support/lab/shop.ts'
import { type Cgroup, openCgroup } from './cgroup.ts'
import type { ScenarioContext } from './scenario.ts'

/** The time until a node counts as idle: the checks that follow a start have ended. */
const SETTLE_S = 60
export const WATCH_S = 60
export const EVERY_S = 2

/** What three idle hosts run. */
export const SERVICES = 20
export const idleServices = () =>
  Object.fromEntries(Array.from({ length: SERVICES }, (_, index) => [`s${index}`, serving('ok')]))

/** Each subject is a list of container ids, whose costs are added. */
export type Subjects = readonly (readonly string[])[]

export const watchCost = async (
  { amount, signal }: ScenarioContext,
  subjects: Subjects,
  watchS = WATCH_S,
) => {
  await pause(amount(SETTLE_S, 3) * 1000, signal)
  const groups = subjects.map((ids) => ids.map(openCgroup))
  const sums = (read: (cgroup: Cgroup) => number): number[] =>
    groups.map((group) => group.reduce((sum, cgroup) => sum + read(cgroup), 0))
  const memory = { charged: [] as number[], rss: [] as number[], pss: [] as number[] }
  for (let seconds = 0; seconds < amount(watchS, 4); seconds += EVERY_S) {
    await pause(EVERY_S * 1000, signal)
    signal.throwIfAborted()
    for (const kind of ['charged', 'rss', 'pss'] as const)
      memory[kind].push(...sums((cgroup) => cgroup.memory()[kind]))
  }
  return { ...memory, cpu: sums((cgroup) => cgroup.cpu()) }
}

export const findIds = async (engine: typeof docker, ...names: string[]): Promise<string[]> =>
  (await engine('inspect', '--type', 'container', '-f', '{{.Id}}', ...names)).split('\n')
