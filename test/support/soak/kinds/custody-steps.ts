// The steps that the kinds around the database's volume share.
import type { LabHost } from '../../lab/host.ts'
import { hasCopied } from '../evidence/data-events.ts'
import { listRunning } from '../evidence/engines.ts'
import { readListing } from '../evidence/listing.ts'
import { assertHolds } from '../invariants/violation.ts'
import { isGone, type Scene, untilShown } from './kind.ts'

/** Such a kind is a sequence of commands itself, so no action overlaps with it. */
export const ALONE = {
  type: 'fault',
  targets: ['database'],
  allows: () => false,
  needsStandby: true,
} as const

export const readCustody = async (host: LabHost) => {
  const { custody, hosts } = (await readListing(host)).view
  const standby = custody?.standbys.at(-1)
  const nameOf = (hostId: string | undefined) => hosts.find(({ id }) => id === hostId)?.name
  return { ...custody, standby, dataHost: nameOf(standby?.from), copyHost: nameOf(standby?.to) }
}

export const findDatabaseHosts = async (hosts: readonly LabHost[]): Promise<string[]> =>
  (await listRunning(hosts)).flatMap(({ service, host }) => (service === 'db' ? host : []))

/**
 * Waits until `ps` on the target shows a copy of the running database, taken after `since`. Returns its host.
 * A copy from now on also shows that the database is ready, and that no move is under way.
 */
export const untilCopied = async (scene: Scene, since = Date.now()): Promise<LabHost> => {
  const { lab, target, others, until, record } = scene
  let found = { at: 0, copyHost: '' }
  await until(async () => {
    const { standby, dataHost, copyHost = '' } = await readCustody(target)
    const at = Date.parse(standby?.copy?.taken ?? '')
    const isCurrent = `${await findDatabaseHosts([target, ...others])}` === dataHost
    const isRenewed = at > since && isCurrent && copyHost !== '' && !standby?.obstacle
    found = { at, copyHost }
    return {
      'the standby copy is renewed': isRenewed ? [] : [`ps shows ${JSON.stringify(standby)}`],
    }
  })
  record({ type: 'copy', at: found.at })
  return lab.host(found.copyHost)
}

/** The step before may have replaced the copy's host. This waits for the new one, but not for the interval. */
export const untilProtected = async (scene: Scene): Promise<LabHost> => {
  await scene.until(async () => {
    const { code, stderr } = await scene.attempt(scene.target, 'volume', 'copy', 'db')
    return { 'the standby copy is renewed': code === 0 ? [] : [stderr] }
  })
  return untilCopied(scene, 0)
}

/** Runs a command that must confirm a copy. */
export const copyBy = async (scene: Scene, host: LabHost, ...argv: string[]): Promise<void> => {
  const { code, stderr } = await scene.attempt(host, ...argv)
  assertHolds({
    'planned work takes a last copy':
      code === 0 && hasCopied(stderr) ? [] : [`${argv.join(' ')} said: ${stderr}`],
  })
}

/** Switches the database's host off, and waits until both other hosts have noticed. */
export const loseHost = async (
  scene: Scene,
  host: LabHost,
  how: 'kill' | 'stop' = 'kill',
): Promise<void> => {
  const [wasRunning, at] = [(await findDatabaseHosts([host])).length > 0, Date.now()]
  await scene.lab[how](host.name)
  scene.record({ type: 'loss', at, servedUntil: Date.now(), wasRunning })
  for (const observer of [scene.target, ...scene.others].filter((each) => each !== host))
    await untilShown({ ...scene, target: host }, isGone, observer)
}

/** As a user would, once the former host has set its data aside and the new data has a copy. */
export const deleteOldData = async (scene: Scene, copiedSince = 0): Promise<void> => {
  const { target, serfnode, attempt, until } = scene
  await untilCopied(scene, copiedSince)
  await until(async () => {
    const { handovers = [] } = await readCustody(target)
    const kept = handovers.flatMap((handover) => handover.kept.map(({ name }) => name))
    return { 'old data is set aside': kept.filter((name) => !name.includes('.superseded')) }
  })
  // A host deletes an outdated copy by itself once there is a newer one, perhaps just after it was listed.
  await until(async () => {
    const volumes: { name: string; state: string }[] = JSON.parse(
      await serfnode(target, 'volume', 'ls', '--json'),
    )
    const old = volumes.filter(({ state }) => state === 'superseded' || state === 'outdated')
    for (const { name } of old) await attempt(target, 'volume', 'rm', name, '--yes')
    return { 'old data can be deleted': old.map(({ name }) => name) }
  })
}

/** Promotes the newest copy. Returns what brings the lost host back. */
export const promoteAfterLoss = async (scene: Scene, lost: LabHost) => {
  const survivors = [scene.target, ...scene.others].filter((host) => host !== lost)
  await scene.serfnode(scene.pick(survivors), 'promote', 'db', '--yes')
  return async (): Promise<void> => {
    await scene.lab.boot(lost.name)
    await deleteOldData(scene)
  }
}
