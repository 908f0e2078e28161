// Finds what would keep services from running on a copy, while its promotion can still be refused.
import { deadlineSignal } from '../../../lib/time.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { findRequiredImage, requiredImages } from '../../replicas/required-images.ts'
import { requirePlainVolume, type VolumeEngine } from './copy-volumes.ts'
import { assertReplaceable } from './move-volumes.ts'
import { openWorkspace } from './workspace.ts'

const CHECK_TIMEOUT_MS = 120_000

export const findMissingImage = async (
  { docker }: VolumeEngine,
  specs: readonly ServiceSpec[],
): Promise<string | undefined> => {
  for (const { identity } of specs.flatMap(requiredImages))
    if (!(await findRequiredImage(docker, identity))) return identity.image
  return undefined
}

export const assertInstallable = async (
  engine: VolumeEngine,
  volumes: readonly string[],
  copies: readonly string[],
): Promise<void> => {
  // The engine would create a missing one for the helper.
  for (const name of copies) await requirePlainVolume(engine, name)
  // A user may have mounted a copy to look at it.
  await assertReplaceable(engine, [...volumes, ...copies])
  const workspace = await openWorkspace(engine, { read: copies }, deadlineSignal(CHECK_TIMEOUT_MS))
  await workspace.assertRoom(copies[0] ?? '', 0).finally(workspace.close)
}
