import { pause } from '../../src/lib/time.ts'
import { LABEL } from '../../src/runtime/labels.ts'
import { type DockerCli, dockerLines } from '../setup/docker.ts'
import type { Steps } from '../setup/steps.ts'
import type { Demo } from './demo.ts'
import { findContainer } from './find-container.ts'

const REMOVE_TIMEOUT_MS = 60_000

/** The children of these nodes, even if the node was removed manually. */
const listChildren = async (docker: DockerCli, demo: Demo, names: string[]): Promise<string[]> => {
  const lists = names.map((name) => {
    const labels = [...demo.childLabels, `io.serfnode.node-container=${name}`]
    const filters = labels.flatMap((label) => ['--filter', `label=${label}`])
    return dockerLines(docker, ['ps', '-aq', '--no-trunc', ...filters])
  })
  return (await Promise.all(lists)).flat()
}

/** Anonymous volumes that nodes share with their children. */
const sharedVolumes = async (docker: DockerCli, children: string[]): Promise<string[]> => {
  const format = '{{index .Config.Labels "io.serfnode.volumes"}}'
  const shared = children.map((id) =>
    // The child may be removed with its node meanwhile.
    docker(['inspect', '--format', format, id]).catch(() => ''),
  )
  const names = (await Promise.all(shared)).flatMap((text) => text.trim().split(','))
  return [...new Set(names.filter((name) => /^[0-9a-f]{64}$/.test(name)))]
}

/** Removes containers, also if the engine is already removing them (`docker run --rm`). */
const removeContainers = async (docker: DockerCli, ids: string[]): Promise<void> => {
  const deadline = Date.now() + REMOVE_TIMEOUT_MS
  for (const id of ids) {
    for (;;) {
      const error = await docker(['rm', '--force', '--volumes', id]).then(
        () => undefined,
        (reason: unknown) => reason,
      )
      const [remaining] = await dockerLines(docker, [
        'ps',
        '-aq',
        '--no-trunc',
        '--filter',
        `id=${id}`,
      ])
      if (remaining === undefined) break
      if (Date.now() > deadline) throw error
      await pause(100)
    }
  }
}

/** A node with `--rm` leaves a helper that removes its children and their volumes. */
const untilHelpersEnd = async (docker: DockerCli, nodes: string[]): Promise<void> => {
  const deadline = Date.now() + REMOVE_TIMEOUT_MS
  for (const id of nodes) {
    const running = ['ps', '-q', '--filter', `label=${LABEL.after}=${id}`]
    while ((await dockerLines(docker, running)).length > 0 && Date.now() < deadline)
      await pause(200)
  }
}

/** Stops and removes the demo's nodes with their children and anonymous volumes. Returns the number of containers. */
export const removeNodes = async (
  docker: DockerCli,
  demo: Demo,
  names: string[],
): Promise<number> => {
  const matches = await Promise.all(
    names.map(async (name) => ({ name, container: await findContainer(docker, demo, name) })),
  )
  const nodes = matches.flatMap(({ container }) => (container?.isOurs ? [container.id] : []))
  const ownNames = matches.flatMap(({ name, container }) =>
    container && !container.isOurs ? [] : [name],
  )
  const before = await listChildren(docker, demo, ownNames)
  const volumes = await sharedVolumes(docker, before)
  const stops = nodes.map((id) =>
    // A node with `--rm` may be gone before the engine responds.
    docker(['stop', '-t', '15', id], { timeoutMs: 120_000 }).catch(() => undefined),
  )
  await Promise.all(stops)
  await untilHelpersEnd(docker, nodes)
  const ids = new Set([...(await listChildren(docker, demo, ownNames)), ...before, ...nodes])
  await removeContainers(docker, [...ids])
  for (const name of volumes) await docker(['volume', 'rm', name]).catch(() => undefined) // already removed
  return ids.size
}

/** Removes a volume if it exists. */
const removeVolume = async (docker: DockerCli, name: string): Promise<void> => {
  const names = await dockerLines(docker, ['volume', 'ls', '-q', '--filter', `name=^${name}$`])
  if (names.includes(name)) await docker(['volume', 'rm', name])
}

/** Removes the nodes, children and volumes of a demo. If `names` are only some nodes, named volumes stay. */
export const removeDemo = async (
  docker: DockerCli,
  demo: Demo,
  { step }: Steps,
  names?: string[],
): Promise<void> => {
  await step(`stop and remove nodes, children and volumes of ${demo.name}`, async (note) => {
    const allNames = demo.nodes.map(({ name }) => name)
    note(`${await removeNodes(docker, demo, names ?? allNames)} containers removed`)
    if (allNames.some((name) => names && !names.includes(name))) return
    for (const name of demo.volumes) await removeVolume(docker, name)
  })
}
