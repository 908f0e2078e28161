// The database changes its host. Each kind ends by deleting the old data, as a user would.
import { commandOn } from '../../lab/command.ts'
import type { LabHost } from '../../lab/host.ts'
import { readListing } from '../evidence/listing.ts'
import { type Fault, isGone, type Scene, untilShown } from './kind.ts'

const ALONE = {
  type: 'fault',
  targets: ['database'],
  allows: () => false,
  needsStandby: true,
} as const

const readCustody = async (host: LabHost) => {
  const { custody, hosts } = (await readListing(host)).view
  const standby = custody?.standbys.at(-1)
  return {
    ...custody,
    copy: standby?.copy,
    copyHost: hosts.find(({ id }) => id === standby?.to)?.name,
  }
}

/** A copy from now on also shows that the database is ready, and that no move is under way. */
const untilCopied = async ({ target, until }: Scene): Promise<void> => {
  const since = Date.now()
  await until(async () => {
    const { copy, standbys } = await readCustody(target)
    return {
      'the standby copy is renewed':
        copy && Date.parse(copy.taken) > since ? [] : [JSON.stringify(standbys)],
    }
  })
}

const deleteOldData = async (scene: Scene): Promise<void> => {
  const { target, serfnode } = scene
  await untilCopied(scene)
  for (const { name, state } of JSON.parse(await serfnode(target, 'volume', 'ls', '--json'))) {
    if (state === 'superseded' || state === 'outdated')
      await serfnode(target, 'volume', 'rm', name, '--yes')
  }
}

export const CUSTODY_FAULTS: Fault[] = [
  {
    ...ALONE,
    name: 'move',
    isInstant: true,
    inject: async (scene) => {
      const { others, pick, serfnode } = scene
      await serfnode(pick(others), 'move', 'db', pick(others).name)
      return () => deleteOldData(scene)
    },
  },
  {
    ...ALONE,
    name: 'interrupted-move',
    inject: async (scene) => {
      const {
        lab,
        target,
        others: [caller, to],
        pick,
        hold,
      } = scene
      const command = commandOn(caller, ['move', 'db', to.name])
      await hold(pick([3_000, 6_000, 9_000, 12_000]))
      const { name } = pick([target, to])
      await lab.kill(name)
      return async () => {
        await lab.boot(name)
        await command
        await deleteOldData(scene)
      }
    },
  },
  {
    ...ALONE,
    name: 'promotion',
    inject: async (scene) => {
      const { lab, target, serfnode, acceptLoss } = scene
      await untilCopied(scene)
      const { copy, copyHost } = await readCustody(target)
      await lab.kill(target.name)
      acceptLoss({ from: Date.parse(copy!.taken), to: Date.now() })
      await untilShown(scene, isGone, lab.host(copyHost!))
      await serfnode(lab.host(copyHost!), 'promote', 'db', '--yes')
      return async () => {
        await lab.boot(target.name)
        await deleteOldData(scene)
      }
    },
  },
]
