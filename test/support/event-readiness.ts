import { eventually } from './eventually.ts'

/** A node receives all events three seconds after its Serf is up (docs/reference/events.md). Its timer may be late. */
const READY_AFTER_MS = 4_000

type RunDocker = (...args: string[]) => Promise<string>

/** When a node's Serf came up since its container last started, by the engine's clock. */
const upSince = async (docker: RunDocker, container: string): Promise<number> => {
  const started = await docker('inspect', '-f', '{{.State.StartedAt}}', container)
  const log = await docker('logs', '--timestamps', '--since', started.trim(), container)
  const [, timestamp] = [...log.matchAll(/^(\S+) .*serf is up/gm)].at(-1) ?? []
  if (timestamp === undefined) throw new Error(`the serf of ${container} is not up`)
  return Date.parse(timestamp)
}

/** Waits until newly started nodes receive all events. `docker` runs on their host. */
export const untilReceivingEvents = async (
  docker: RunDocker,
  containers: readonly string[],
): Promise<void> => {
  for (const container of containers) {
    await eventually(
      async () => {
        const ageMs = Date.now() - (await upSince(docker, container))
        if (ageMs < READY_AFTER_MS) throw new Error(`${container} has been up for ${ageMs} ms`)
      },
      { every: 200 },
    )
  }
}
