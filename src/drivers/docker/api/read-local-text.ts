// Reads a file of a container on this machine through /proc, which only root may. That takes a
// millisecond, and an exec fifty.
import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs'
import type { ContainerInspect } from '../container-types.ts'

/** Undefined whenever the engine has to be asked instead, also for a file that does not exist. */
export const readLocalText = (
  { Id, State }: Pick<ContainerInspect, 'Id' | 'State'>,
  path: string,
  maxBytes: number,
): string | undefined => {
  const opened: number[] = []
  const open = (at: string, flags = 0): number => {
    const descriptor = openSync(at, constants.O_RDONLY | constants.O_NONBLOCK | flags)
    opened.push(descriptor)
    return descriptor
  }
  try {
    // The pid means another process here if the engine runs in a VM or another namespace.
    if (!readFileSync(`/proc/${State.Pid}/cgroup`, 'utf8').includes(Id)) return undefined
    // Name by name, since a link in the container would be resolved against this machine's root.
    let file = open(`/proc/${State.Pid}/root`)
    for (const name of path.split('/').filter(Boolean))
      file = open(`/proc/self/fd/${file}/${name}`, constants.O_NOFOLLOW)
    const stats = fstatSync(file)
    return stats.isFile() && stats.size <= maxBytes ? readFileSync(file, 'utf8') : undefined
  } catch {
    return undefined
  } finally {
    for (const descriptor of opened) closeSync(descriptor)
  }
}
