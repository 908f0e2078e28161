import { eventually } from './eventually.ts'

/** Three seconds after its serf is up a node hears all (docs/nodes/events.md); its timer may come late. */
const HEARS_ALL_MS = 4_000

type RunDocker = (...args: string[]) => Promise<string>

/** When the serf of a node came up in the present life of its container, by the engine's clock. */
const upSince = async (docker: RunDocker, container: string): Promise<number> => {
  const started = await docker('inspect', '-f', '{{.State.StartedAt}}', container)
  const log = await docker('logs', '--timestamps', '--since', started.trim(), container)
  const [, at] = [...log.matchAll(/^(\S+) .*serf is up/gm)].at(-1) ?? []
  if (at === undefined) throw new Error(`the serf of ${container} is not up`)
  return Date.parse(at)
}

/** Waits until nodes that have just started hear all that is raised; `docker` of their host. */
export const untilReceivingEvents = async (
  docker: RunDocker,
  containers: readonly string[],
): Promise<void> => {
  for (const container of containers) {
    await eventually(
      async () => {
        const ageMs = Date.now() - (await upSince(docker, container))
        if (ageMs < HEARS_ALL_MS) throw new Error(`${container} has been up for ${ageMs} ms`)
      },
      { every: 200 },
    )
  }
}
