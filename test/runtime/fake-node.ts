import { childContainer } from '../../src/runtime/children/child-container.ts'
import { toChildTask } from '../../src/runtime/children/child-tasks.ts'

import { inspectChildren } from '../../src/runtime/children/observe-children.ts'
import { findOrphans, removableOrphans, removeOrphans } from '../../src/runtime/children/orphans.ts'
import { LABEL } from '../../src/runtime/labels.ts'
import {
  type ObservedContainer,
  toObservedContainer,
} from '../../src/runtime/observed-container.ts'
import { executeStep } from '../../src/runtime/reconciler/steps.ts'
import { nodeVolumeScope } from '../../src/runtime/volumes/owned-volumes.ts'
import type { ChildSettings } from '../../src/spec/types.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { childSettings } from './child-settings.ts'
import type { createFakeEngine } from './fake-engine.ts'
import { parentNode } from './fixtures.ts'

/** A node on the fake engine. It creates its children one by one with the reconciler's steps. */
export const startFakeNode = async (
  { docker }: ReturnType<typeof createFakeEngine>,
  containerName: string,
  labels: Record<string, string> = {},
) => {
  const { Id: containerId } = await docker.createContainer(containerName, {
    Image: 'serfnode',
    Labels: { [LABEL.image]: '1', ...labels },
  })
  await docker.startContainer(containerId)
  const inspect = await docker.inspectContainer(containerId)
  const node = parentNode([], { containerId, containerName, node: containerName, inspect })
  const orphans = removableOrphans(await findOrphans(docker), node)
  await removeOrphans(docker, orphans, recordingLogger(), { heir: nodeVolumeScope(inspect) })
  const lastContainers = new Map<string, ObservedContainer>()
  const warnings = new Map<string, string | undefined>()

  return {
    id: containerId,
    warnings,
    /** Creates or replaces the child's container, starts it, and returns its name. */
    run: async (name: string, overrides: Partial<ChildSettings> = {}): Promise<string> => {
      const settings = childSettings(name, { image: 'db', ...overrides })
      const children = (await inspectChildren(docker, containerId)).map(toObservedContainer)
      const volumeSources = new Map(children.map(({ taskId, mounts }) => [taskId, mounts]))
      const desired = childContainer(settings, node, volumeSources)
      const task = toChildTask(settings, { node, listAwaited: () => [] })
      const replaces = children.filter(({ taskId }) => taskId === name)
      await executeStep(
        { type: 'create', task, desired, replaces },
        {
          docker,
          owner: { containerId, volumeScope: nodeVolumeScope(inspect) },
          isImageReady: true,
          lastContainer: lastContainers.get(name),
          signal: new AbortController().signal,
          onState: () => {},
          onImageReady: () => {},
          onStopping: () => {},
          preStop: async () => {},
          onWarning: (topic, text) => void warnings.set(topic, text),
        },
      )
      await docker.startContainer(desired.name)
      lastContainers.set(name, toObservedContainer(await docker.inspectContainer(desired.name)))
      return desired.name
    },
  }
}
