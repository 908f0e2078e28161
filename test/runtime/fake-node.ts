import { childContainer } from '../../src/runtime/children/child-container.ts'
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

/** A node on an engine in memory, which makes its children one by one, as a supervision would. */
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
  const own = parentNode([], { containerId, containerName, node: containerName, inspect })
  const orphans = removableOrphans(await findOrphans(docker), own)
  await removeOrphans(docker, orphans, recordingLogger(), { heir: nodeVolumeScope(inspect) })
  const last = new Map<string, ObservedContainer>()
  const warnings = new Map<string, string | undefined>()

  return {
    id: containerId,
    warnings,
    /** Makes the child anew when it is not as `settings` say, and starts it. */
    run: async (name: string, settings: Partial<ChildSettings> = {}): Promise<string> => {
      const wished = childSettings(name, { image: 'db', ...settings })
      const children = await inspectChildren(docker, containerId)
      const givers = new Map(children.map((one) => [toObservedContainer(one).child, one.Mounts]))
      const wanted = childContainer(wished, own, givers)
      const replaces = children.map(toObservedContainer).filter(({ child }) => child === name)
      await executeStep(
        { type: 'create', child: name, settings: wished, wanted, replaces },
        {
          docker,
          own: inspect,
          memberId: own.memberId,
          files: async () => [],
          imageReady: true,
          last: last.get(name),
          signal: new AbortController().signal,
          onState: () => {},
          onImage: () => {},
          onHand: () => {},
          onWarning: (topic, text) => void warnings.set(topic, text),
        },
      )
      await docker.startContainer(wanted.name)
      last.set(name, toObservedContainer(await docker.inspectContainer(wanted.name)))
      return wanted.name
    },
  }
}
