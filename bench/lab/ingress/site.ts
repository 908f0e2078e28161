// The site of the ingress benchmarks, and its visitor.
import { ROOT } from '../../../scripts/setup/paths.ts'
import { eventually } from '../../../test/support/eventually.ts'
import { APP_PORT, echoing, ROOT_FILE, visit } from '../../../test/support/ingress.ts'
import type { LabHost } from '../../../test/support/lab/host.ts'
import type { Lab } from '../../../test/support/lab/lab.ts'
import type { ScenarioContext } from '../../kit/scenario.ts'
import type { TimedVisit, VisitorTask, VisitTarget } from '../../visitor/main.ts'

export type SiteLab = {
  context: ScenarioContext
  lab: Lab
  first: LabHost
  servers: LabHost[]
  visitor: LabHost
}

export const SITE_NAME = 'shop.test'
export const WATCH_EVERY_MS = 100

const APP = `const body = Buffer.alloc(1000, 'x')
require('http').createServer((_, response) => response.setHeader('content-type', 'text/plain').end(body)).listen(${APP_PORT})`

/** A Compose file with one replica on each host. */
export const siteFile = (names?: readonly string[]) => ({
  services: {
    web: { ...echoing('1', names), entrypoint: ['node', '-e', APP], deploy: { mode: 'global' } },
  },
})

export const runVisitor = async (host: LabHost, task: VisitorTask): Promise<TimedVisit[]> => {
  const program = ['node', '--import', 'tsx', 'bench/visitor/main.ts', JSON.stringify(task)]
  return JSON.parse(await host.exec(['env', '-C', ROOT, 'TMPDIR=/srv', ...program]))
}

/** Visits the targets while `work` runs, and once more afterwards. */
export const watchSite = async <T>(
  host: LabHost,
  targets: VisitTarget[],
  work: () => Promise<T>,
): Promise<[TimedVisit[], T]> => {
  const file = '/run/watching'
  return await Promise.all([
    runVisitor(host, {
      type: 'watch',
      rootFile: ROOT_FILE,
      targets,
      everyMs: WATCH_EVERY_MS,
      timeoutMs: 10_000,
      file,
    }),
    eventually(() => host.exec(['test', '-e', file]))
      .then(work)
      .finally(() => host.exec(['rm', '-f', file])),
  ])
}

export const firstAnswerAt = (visits: readonly TimedVisit[]): number => {
  const ends = visits.filter(({ isServed }) => isServed).map(({ end }) => end)
  if (ends.length === 0) throw new Error(`none of ${visits.length} requests was served`)
  return Math.min(...ends)
}

export const untilAnswered = (from: LabHost, name: string, at: string): Promise<unknown> =>
  eventually(() => visit(`https://${name}/`, { from, at, flags: ['--fail', '-m', '5'] }), {
    every: 500,
  })
