import { JOB } from '../app/compose-file.ts'
import type { RunningReplica } from '../evidence/engines.ts'
import type { Life } from '../evidence/journal.ts'

/** What the web service runs. */
export type Deployment = { release: number; build: number; replicas: number }

/** What may run now. There are several possibilities after a command that a fault interrupted. */
export type Expectation = { [Field in keyof Deployment]: readonly number[] } & {
  /** A host that must run nothing without data. */
  drained?: string
}

export const expectExactly = ({ release, build, replicas }: Deployment): Expectation => ({
  release: [release],
  build: [build],
  replicas: [replicas],
})

const ofService = (running: readonly RunningReplica[], name: string): RunningReplica[] =>
  running.filter(({ service }) => service === name)

const describe = (replicas: readonly RunningReplica[]): string =>
  replicas.map(({ service, number, host }) => `${service}.${number} on ${host}`).join(', ') ||
  'none'

/** What each web container says that it runs; undefined for one that has not said it yet. */
export const listDeployments = (
  running: readonly RunningReplica[],
  lives: readonly Life[],
): (Deployment | undefined)[] =>
  ofService(running, 'web').map(({ container }, _, { length }) => {
    const life = lives.find((candidate) => candidate.container === container)
    return life && { release: life.release, build: life.build, replicas: length }
  })

/** Each replica runs exactly once, on a host that may have it, and the job has ended. */
export const findMisplacedReplicas = (
  running: readonly RunningReplica[],
  { replicas, drained }: Expectation,
): string[] => {
  const web = ofService(running, 'web').length
  const counts = { db: 1, singleton: 1, [JOB]: 0, web: replicas.includes(web) ? web : replicas[0] }
  const miscounted = Object.entries(counts).flatMap(([service, count]) => {
    const found = ofService(running, service).sort((a, b) => a.number - b.number)
    const isRight = found.length === count && found.every(({ number }, at) => number === at + 1)
    return isRight ? [] : `wanted ${count} of ${service}, found ${describe(found)}`
  })
  const left = running.filter(({ host, service }) => host === drained && service !== 'db')
  return [...miscounted, ...(left.length > 0 ? [`the drain left ${describe(left)}`] : [])]
}

/** All web replicas run one version, and it is one that the user asked for. */
export const findWrongVersions = (
  deployments: readonly (Deployment | undefined)[],
  expected: Expectation,
): string[] =>
  (['release', 'build'] as const).flatMap((field) => {
    const found = [...new Set(deployments.map((deployment) => deployment?.[field]))]
    if (found.length === 1 && expected[field].some((value) => value === found[0])) return []
    const values = found.map((value) => value ?? 'unknown').join(' and ')
    return `web runs ${field} ${values}, wanted ${expected[field].join(' or ')}`
  })

/** While a host is away, the others run all that has no data. */
export const findMissingTakeovers = (
  running: readonly RunningReplica[],
  { replicas }: Expectation,
): string[] =>
  Object.entries({ web: Math.min(...replicas), singleton: 1 }).flatMap(([service, count]) => {
    const found = ofService(running, service)
    const numbers = new Set(found.map(({ number }) => number))
    return numbers.size >= count ? [] : `wanted ${count} of ${service}, found ${describe(found)}`
  })

/** What has ever run on a machine that is not one of the cluster's hosts. */
export const findStrangers = (lives: readonly Life[], hosts: readonly string[]): string[] =>
  lives.flatMap(({ program, host }) => (hosts.includes(host) ? [] : `${program} ran on ${host}`))
