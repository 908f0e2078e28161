import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs'
import type { ContainerInspect } from '../container-types.ts'
import { DockerError, isDockerError } from '../errors.ts'
import type { ArchiveApi } from './archive.ts'
import type { ExecApi } from './exec.ts'

const MAX_FILE_BYTES = 1 << 20
const READ_TIMEOUT_MS = 5_000

export type ReadTextApi = {
  /**
   * Like `readFile`, but runs `cat` in a running container instead of requesting an archive. Each
   * archive of a running container that mounts the host's root doubles its mounts (Docker 20.10,
   * moby#38995), until the engine cannot make an archive of any container.
   */
  readText(id: string, path: string): Promise<string | undefined>
}

export const createReadTextApi = (
  { exec, readFile }: Pick<ExecApi, 'exec'> & Pick<ArchiveApi, 'readFile'>,
  /** Given if this process may be able to see the engine's containers. */
  inspectLocal?: (id: string) => Promise<ContainerInspect>,
): ReadTextApi => ({
  async readText(id, path) {
    const local = inspectLocal && readLocalText(await inspectLocal(id), path, MAX_FILE_BYTES)
    if (local !== undefined) return local
    const options = { cmd: ['cat', '--', path], env: ['LC_ALL=C'], timeoutMs: READ_TIMEOUT_MS }
    const result = await exec(id, options).catch((error: unknown) => {
      if (isDockerError(error, 'conflict')) return undefined
      throw error
    })
    if (!result) return readFile(id, path)
    const { exitCode, stdout, stderr } = result
    if (exitCode === 0 && Buffer.byteLength(stdout) <= MAX_FILE_BYTES) return stdout
    if (/No such file|Not a directory/.test(stderr)) return undefined
    // Killed by a signal: the container is stopping.
    if (exitCode > 128) {
      throw new DockerError(
        'not-found',
        `read ${path} of container ${id}: the container stopped meanwhile`,
      )
    }
    const reason =
      exitCode === 0 ? `larger than ${MAX_FILE_BYTES} bytes` : stderr.trim() || `exit ${exitCode}`
    throw new DockerError('bad-request', `read ${path} of container ${id}: ${reason}`)
  },
})

// Reads a file of a container on this machine through /proc, which only root may. That takes a
// millisecond, and an exec fifty.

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
