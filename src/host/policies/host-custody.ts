// Connects the custodian to the engines of this host and the others.
import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { type Custodian, createCustodian } from '../../policies/custody/custodian.ts'
import type { VolumeDriver } from '../../policies/custody/volume-driver.ts'
import { LABEL } from '../../runtime/labels.ts'
import { isHostNode } from '../../runtime/replicas/find-host-node.ts'
import { runAfterHook } from '../../runtime/volumes/copies/between-hooks.ts'
import { assertInstallable, findMissingImage } from '../../runtime/volumes/copies/check-install.ts'
import { copyFolder } from '../../runtime/volumes/copies/copy-folder.ts'
import {
  installVolume,
  removeWithHelpers,
  setAsideVolume,
  VolumeCopyError,
  type VolumeEngine,
} from '../../runtime/volumes/copies/copy-volumes.ts'
import { removeUnstartedHelpers } from '../../runtime/volumes/copies/leftover-helpers.ts'
import { openVolumeMove } from '../../runtime/volumes/copies/move-volumes.ts'
import type { LocalVolumeEngine } from '../../runtime/volumes/copies/quiesce.ts'
import type { SentCopies } from '../../runtime/volumes/copies/sent-copies.ts'
import {
  claimStandbyCopy,
  findStandbyCopy,
  sendStandbyCopy,
  snapshotVolumes,
} from '../../runtime/volumes/copies/standby-copies.ts'
import { locateSource } from '../../scheduler/custody/handovers.ts'
import { hostName } from '../../scheduler/state.ts'
import { copyName } from '../../spec/service/volume-copies.ts'
import type { PolicyContext } from './policy-context.ts'

export const createHostCustody = (context: PolicyContext): Custodian => {
  const { self, table, state, pauses, now, wake, log, signal } = context
  const { docker, image, socket } = context.engine

  const local = (): LocalVolumeEngine => {
    const name = state.view ? hostName(state.view.state, self) : self
    return { docker, name, image, socket, pauses }
  }

  const remote = async (hostId: string): Promise<VolumeEngine> => {
    const { view } = state
    const engine = view && context.remoteEngines(view).find(({ id }) => id === hostId)
    const image = engine && (await findNodeImage(engine.docker))
    if (engine && image) return { ...engine, image }
    throw new VolumeCopyError('the other host does not answer', { retryable: true })
  }

  const sentCopies: SentCopies = new Map()
  const driver: VolumeDriver = {
    openMove: async (move, signal) => openVolumeMove(local(), await remote(move.to), move, signal),
    sendCopy: async (request, signal) =>
      sendStandbyCopy({ ...local(), sentCopies }, await remote(request.to), request, signal),
    snapshot: (request, signal) => snapshotVolumes(local(), request, signal),
    copyFolder: (conversion, steps, signal) => copyFolder(local(), conversion, steps, signal),
    runAfterHook: (volumes, hook) => runAfterHook(local(), volumes, hook),
    findMissingImage: (specs) => findMissingImage(local(), specs),
    assertInstallable: (volumes, copies) => assertInstallable(local(), volumes, copies),
    findCopy: (series, volumes) => findStandbyCopy(local(), toStandbyNames(series, volumes)),
    claimCopy: (series, volumes) => claimStandbyCopy(local(), toStandbyNames(series, volumes)),
    install: (handover, name) =>
      installVolume(local(), name, {
        ...locateSource(handover, name),
        handoverId: handover.id,
        service: handover.volumes.find((volume) => volume.name === name)?.service,
      }),
    setAside: ({ id }, name) => setAsideVolume(local(), name, id),
    remove: (name) => removeWithHelpers(docker, name),
  }
  removeUnstartedHelpers(docker, table.now()).catch((error: unknown) =>
    log.warn({ error: describeError(error) }, 'could not remove the helpers of an earlier copy'),
  )
  return createCustodian({ self, table, driver, local: () => state.local, now, wake, log, signal })
}

const findNodeImage = async (docker: Docker): Promise<string | undefined> =>
  (await docker.listContainers({ labels: [LABEL.image] })).find(isHostNode)?.ImageID

const toStandbyNames = (series: string, volumes: readonly string[]): string[] =>
  volumes.map((name) => copyName(name, 'standby', series))
