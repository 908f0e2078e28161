// The steps before the specs are made, which need a node and the ids of the images.

import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { BackupSettings } from '../../spec/service/backup.ts'
import { ensureSerfnodeImage, SERFNODE_IMAGE } from '../base-image/base-image.ts'
import type { OperationContext } from '../context.ts'
import { ensureHostNode } from '../hosts/host-node.ts'
import { NO_CLUSTER } from '../images/cluster-images.ts'
import type { ImageSupplier } from '../images/project-images.ts'
import { toChange } from './describe-changes.ts'
import {
  connectToCluster,
  type ObservedCluster,
  type ObservedEngine,
  type Preparation,
} from './observe.ts'
import { getServiceImages } from './specs.ts'
import type { Step } from './step.ts'

type PrepareStep = Step<Preparation>

const IMAGE_VERBS = { pull: 'pull', build: 'build', 'pull-or-build': 'pull or else build' }

/** A cluster must be seen before the guards can judge it, so its node starts first, in its present version. */
export const planReturn = (engine: ObservedEngine, env: NodeJS.ProcessEnv): PrepareStep[] =>
  engine.node.needsStart ? [resumeNode(engine, env)] : []

export const planPreparation = (up: ObservedCluster, context: OperationContext): PrepareStep[] => [
  ...(up.cluster === NO_CLUSTER ? [startFirstNode] : []),
  ...(up.node.isUpgradeDue ? [upgradeNode] : []),
  getImages(up, context),
  ...(up.backup ? [getBackupImage(up.project, up.backup)] : []),
]

const startNode = async ({ docker, progress }: Preparation, context: OperationContext) =>
  connectToCluster(docker, (await ensureHostNode(docker, context, progress)).Id, context.signal)

const resumeNode = (
  { node: { container, hasState } }: ObservedEngine,
  env: NodeJS.ProcessEnv,
): PrepareStep => ({
  name: 'resume',
  describe: () => {
    if (container && !container.State.Running)
      throw new CommandError('no-node', 'a dry run needs the node of this host, which is stopped', {
        hint: `start it on its machine: docker start ${container.Name.slice(1)}`,
      })
    if (!container && (env['PEER'] || hasState))
      throw new CommandError(
        'no-node',
        'a dry run cannot see the cluster that this host would join',
        {
          hint: 'run it on a host of that cluster',
        },
      )
    return []
  },
  run: async (state, context) => {
    state.connection = await startNode(state, context)
  },
})

/** It goes on starting while the images are fetched. */
const startFirstNode: PrepareStep = {
  name: 'start',
  describe: () => [{ verb: 'start the node of', name: 'this host' }],
  run: async (state, context) => {
    state.connection = startNode(state, context)
    state.connection.catch(() => {
      // Whoever needs the node gets the error.
    })
  },
}

const upgradeNode: PrepareStep = {
  name: 'upgrade',
  describe: () => [{ verb: 'upgrade the node of', name: 'this host' }],
  run: async (state, context) => {
    const { docker, progress } = state
    await ensureSerfnodeImage(docker, context, 'current-build')
    progress.update('upgrading the node of this host')
    progress.done()
    const { upgradeHost } = await import('../upgrade/on-host/upgrade-host.ts')
    await upgradeHost({ imageName: SERFNODE_IMAGE, renewsRouter: false }, context)
    state.connection = await startNode(state, context)
  },
}

const getImages = (
  { project, selected, options, cluster }: ObservedCluster,
  context: OperationContext,
): PrepareStep => {
  const get = async (state: Preparation, supplier?: ImageSupplier): Promise<undefined> => {
    const { docker, progress, connection: node } = state
    const connection = cluster === NO_CLUSTER ? undefined : node
    const deps = { docker, progress, context, connection, node, supplier }
    state.images = await getServiceImages(project, selected, options, deps)
  }
  return {
    name: 'images',
    describe: async (state) => {
      const { createImageRecorder } = await import('../images/image-recorder.ts')
      const { docker, supplier, listPendingImages } = createImageRecorder(project, state.docker)
      await get(Object.assign(state, { docker }), supplier)
      state.pendingImages = listPendingImages()
      return state.pendingImages.map(({ image, action }) =>
        toChange(
          `${IMAGE_VERBS[action]} image`,
          'Image',
          image,
          action === 'build' ? 'build' : 'pull',
        ),
      )
    },
    run: (state) => get(state),
  }
}

const getBackupImage = (project: LoadedProject, settings: BackupSettings): PrepareStep => {
  const get = async (state: Preparation, context?: OperationContext): Promise<[]> => {
    const { makeBackupJob } = await import('../backup/backup-job.ts')
    const building = context && { progress: state.progress, context }
    state.backupJob = await makeBackupJob(project, settings, await state.connection, building)
    return []
  }
  return { name: 'backup', describe: get, run: get }
}
