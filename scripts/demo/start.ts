import { type DockerCli, imageId } from '../setup/docker.ts'
import { freePort } from './availability.ts'
import type { Demo, RunningNode } from './demo.ts'
import { findContainer } from './find-container.ts'
import { removeNodes } from './remove.ts'

/**
 * Starts the nodes that are not running, and recreates those whose image was rebuilt. `onStart` is called
 * before each with the commands to show, and with the node's name if a container is created.
 */
export const startNodes = async (
  docker: DockerCli,
  demo: Demo,
  onStart: (lines: string[], created?: string) => void,
  signal: AbortSignal,
): Promise<RunningNode[]> => {
  const running: RunningNode[] = []
  for (const node of demo.nodes) {
    signal.throwIfAborted()
    const { name } = node
    const existing = await findContainer(docker, demo, name)
    const isCurrent = existing?.image === (await imageId(docker, node.image))
    if (existing && isCurrent) {
      if (!existing.isRunning) {
        onStart([`docker start ${name}`])
        await docker(['start', name])
      }
      running.push({ name, ...(existing.port ? { port: existing.port } : {}) })
      continue
    }
    if (existing) await removeNodes(docker, demo, [name])
    const port = await freePort(docker, node)
    const { args, lines } = await node.run(docker, port)
    onStart(lines, name)
    // If Ctrl-C interrupted this, the container could appear after the cleanup.
    await docker(args, { detached: true })
    running.push({ name, ...(port ? { port } : {}) })
  }
  return running
}
