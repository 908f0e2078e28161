import { noLab } from '../../test/support/lab/requirements.ts'
import { KINDS } from '../../test/support/soak/kinds/all.ts'
import type { Fault } from '../../test/support/soak/kinds/kind.ts'
import type { Step } from '../../test/support/soak/plan.ts'
import { type KindSummary, renderReport } from '../../test/support/soak/report.ts'
import { soak } from '../../test/support/soak/soak.ts'
import type { Scenario } from '../kit/scenario.ts'
import { faultFigureName } from '../pages/fault-times.ts'
import type { Figure } from '../report/figure.ts'

/** A standby copy would change the times of all other faults. The scenario `data` measures moves and copies. */
export const FAULTS = KINDS.filter((kind) => kind.type === 'fault').filter(
  (kind) => !kind.needsStandby,
)
const SEED = 1

/** The fault alone, and if it may, at the host that has neither the database nor the singleton. */
const toStep = (fault: Fault, index: number): Step => ({
  number: index + 1,
  fault,
  target: fault.targets?.[0] ?? 'bystander',
  actionIsFirst: false,
  isOnTarget: false,
  gapMs: 0,
  seed: index,
})

const toFigures = (summary: KindSummary): Figure[] => {
  const { kind, shownMs, serviceBackMs, databaseBackMs, longestWaitMs, recoveredMs } = summary
  const toSeconds = (times: readonly number[]) => times.map((ms) => ms / 1000)
  const figures: Figure[] = [
    {
      name: faultFigureName(kind, 'shown'),
      measured:
        'from the fault until `serfnode ps` on another host, called about once a second, shows it',
      unit: 's',
      samples: toSeconds(shownMs),
      ...(kind === 'hung-engine' && { target: { of: 'max', atMost: 15 } }),
    },
    {
      name: faultFigureName(kind, 'failed requests'),
      measured:
        'from the fault until the last request that failed for a client on another host, or 0 if none failed; each request writes a row through a published port or an HTTPS route',
      unit: 's',
      samples: toSeconds([...serviceBackMs, ...databaseBackMs]),
    },
    {
      name: faultFigureName(kind, 'longest wait'),
      measured:
        'the slowest of those requests, whether it succeeded or not; a client gives up after 30 s',
      unit: 's',
      samples: toSeconds(longestWaitMs),
    },
    {
      name: faultFigureName(kind, 'recovered'),
      measured:
        'from the end of the fault until every replica runs once, the clients on all hosts are served, also over HTTPS, and `ps` on every host agrees with the engines',
      unit: 's',
      samples: toSeconds(recoveredMs),
    },
  ]
  return figures.filter(({ samples }) => samples.length > 0)
}

export const faults: Scenario = {
  name: 'faults',
  title: 'each fault of the soak test, under an app on three hosts',
  run: async ({ runs, note, signal }) => {
    const unavailable = noLab()
    if (unavailable) throw new Error(unavailable)
    const steps = Array.from({ length: runs(3) }, () => FAULTS)
      .flat()
      .map(toStep)
    const report = await soak({ seed: SEED, minutes: Infinity, steps, print: note, signal })
    if (report.failure) throw new Error(renderReport(report))
    return report.kinds.flatMap(toFigures)
  },
}
