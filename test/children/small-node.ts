import { LABEL } from '../../src/children/labels.ts'
import { inspectChildren } from '../../src/children/observe.ts'
import { findOrphans, removableOrphans, removeOrphans } from '../../src/children/orphans.ts'
import { nodeVolumeScope } from '../../src/children/own-volumes.ts'
import { executeStep } from '../../src/children/steps.ts'
import { type ObservedContainer, toObservedContainer } from '../../src/children/types.ts'
import { childContainer } from '../../src/children/wanted.ts'
import type { ChildSettings } from '../../src/config/types.ts'
import { recordingLogger } from '../support/kept-log.ts'
import { parentNode } from './facts.ts'
import { childSettings } from './settings.ts'
import type { createFakeEngine } from './small-engine.ts'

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
