// One kind has all acts around automatic failover, because each wait for it takes two minutes.
import type { LabHost } from '../../lab/host.ts'
import type { Release } from '../app/compose-file.ts'
import { COMPOSE_FILE, FIRST_RELEASE, writeRelease } from '../app/install.ts'
import { assertHolds } from '../invariants/violation.ts'
import {
  ALONE,
  deleteOldData,
  findDatabaseHosts,
  readCustody,
  untilCopied,
} from './custody-steps.ts'
import type { Fault, Scene } from './kind.ts'

const [MAX_LOSS_MS, AFTER_MS] = [90_000, 120_000]
const FAILOVER = { max_loss: `${MAX_LOSS_MS / 1000}s`, after: `${AFTER_MS / 1000}s` }
const UP = ['up', '-f', COMPOSE_FILE, 'db']

const writeFile = (host: LabHost, changes: Partial<Release> = {}): Promise<void> =>
  writeRelease(host, { ...FIRST_RELEASE, ...changes }, true)

const untilFailoverIs = ({ target, others, until }: Scene, isWanted: boolean): Promise<void> =>
  until(async () => {
    const views = await Promise.all([target, ...others].map(readCustody))
    const wrong = views.filter(
      ({ standby, protections }) =>
        standby?.failover !== isWanted ||
        standby.relaxing ||
        (protections?.[0]?.failover !== undefined) !== isWanted,
    )
    return {
      'only up changes the protection': wrong.map(({ standby, protections }) =>
        JSON.stringify({ standby, protections }),
      ),
    }
  })

const untilDatabaseOn = ({ until }: Scene, hosts: readonly LabHost[], count: number) =>
  until(async () => {
    const found = await findDatabaseHosts(hosts)
    const problem = `${found.length} run on ${hosts.map(({ name }) => name).join(' and ')}`
    return { 'the database runs only in the majority': found.length === count ? [] : [problem] }
  })

/** The rollback returns to a release from before `failover`. */
const protectAndRollBack = async (scene: Scene): Promise<void> => {
  const { target, serfnode } = scene
  await writeFile(target, { failover: FAILOVER, databaseRelease: Date.now() })
  await serfnode(target, ...UP)
  await serfnode(target, 'rollback', 'db', '--yes')
  await untilCopied(scene)
  await untilFailoverIs(scene, true)
}

/** The copy's host cannot hear of this `up`, so the database has to stay stopped. */
const removeFailoverInMinority = async ({ target, attempt }: Scene): Promise<void> => {
  await writeFile(target)
  const { code } = await attempt(target, ...UP)
  assertHolds({ 'commands end as they should': code === 0 ? ['up succeeded in a minority'] : [] })
}

export const FAILOVER_FAULTS: Fault[] = [
  {
    ...ALONE,
    name: 'failover',
    isInstant: true,
    inject: async (scene) => {
      const { lab, target, others, serfnode, record, hold } = scene
      await protectAndRollBack(scene)
      const at = Date.now()
      await lab.split([target.name], [others[0].name, others[1].name])
      await untilDatabaseOn(scene, [target], 0)
      record({
        type: 'loss',
        at,
        servedUntil: Date.now(),
        wasRunning: true,
        maxLossMs: MAX_LOSS_MS,
      })
      await removeFailoverInMinority(scene)
      await hold(Math.max(0, at + AFTER_MS - Date.now()))
      await untilDatabaseOn(scene, others, 1)
      return async () => {
        await lab.heal()
        await deleteOldData(scene)
        // Later steps must find the volume without failover.
        await serfnode(target, ...UP)
        await untilFailoverIs(scene, false)
      }
    },
  },
]
