import { copyName } from '../../../../src/spec/service/volume-copies.ts'
import type { LabHost } from '../../lab/host.ts'
import { pruneHost } from '../../lab/prune.ts'
import { VOLUME } from '../app/compose-file.ts'
import { assertHolds } from '../invariants/violation.ts'
import {
  ALONE,
  copyBy,
  loseHost,
  promoteAfterLoss,
  readCustody,
  untilCopied,
  untilProtected,
} from './custody-steps.ts'
import type { Fault, Scene } from './kind.ts'

const listVolumes = async (host: LabHost): Promise<string[]> =>
  (await host.docker('volume', 'ls', '-qf', `name=${VOLUME}`)).split('\n')

/** A prune spares the copy, and one that is deleted comes back. */
const deleteCopy = async (scene: Scene, copyHost: LabHost): Promise<void> => {
  const name = copyName(VOLUME, 'standby', (await readCustody(scene.target)).standby?.id ?? '')
  const findMissing = async () => ((await listVolumes(copyHost)).includes(name) ? [] : [name])
  await pruneHost(copyHost, { images: false })
  assertHolds({ 'a prune spares the standby copy': await findMissing() })
  // The engine refuses while a copy arrives.
  await scene.until(() => copyHost.docker('volume', 'rm', name).then(() => ({})))
  await untilCopied(scene)
  assertHolds({ 'a deleted copy is made again': await findMissing() })
}

export const PROMOTION_FAULTS: Fault[] = [
  {
    ...ALONE,
    name: 'promotion',
    inject: async (scene) => {
      await untilCopied(scene)
      await loseHost(scene, scene.target)
      return promoteAfterLoss(scene, scene.target)
    },
  },
  {
    ...ALONE,
    name: 'copy-and-promotion',
    isInstant: true,
    inject: async (scene) => {
      const { target, others, pick } = scene
      await deleteCopy(scene, await untilProtected(scene))
      await copyBy(scene, pick(others), 'volume', 'copy', 'db')
      await loseHost(scene, target)
      return promoteAfterLoss(scene, target)
    },
  },
  {
    // The database's host returns, and has to serve every row.
    ...ALONE,
    name: 'refused-promotion',
    isInstant: true,
    inject: async (scene) => {
      const { lab, target, serfnode, attempt } = scene
      const copyHost = await untilProtected(scene)
      await serfnode(copyHost, 'host', 'drain', copyHost.name)
      await loseHost(scene, target)
      const { code, stderr } = await attempt(copyHost, 'promote', 'db', '--yes')
      assertHolds({
        'commands end as they should':
          code !== 0 && /is drained/.test(stderr) ? [] : [`promote on a drained host: ${stderr}`],
      })
      await serfnode(copyHost, 'host', 'undrain', copyHost.name)
      return async () => {
        await lab.boot(target.name)
        await untilCopied(scene, 0)
        assertHolds({
          'a refused command changes nothing': (await listVolumes(copyHost)).filter(
            (name) => name === VOLUME,
          ),
        })
      }
    },
  },
]
