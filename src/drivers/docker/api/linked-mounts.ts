// Some engines cannot open a container's files if a mount's target lies below an absolute symbolic
// link (moby#52653). Nearly every image has one, /var/run, and Docker's socket is mounted there.
// On those engines such a container gets the same mounts at /run.
import { hasCause } from '../causes.ts'
import type { ContainerCreate } from '../container-types.ts'
import type { ArchiveApi } from './archive.ts'
import type { ContainerApi } from './containers.ts'

type LinkedMountsDocker = Pick<ContainerApi, 'createContainer' | 'removeContainer'> &
  Pick<ArchiveApi, 'statPath'> & { apiVersion(): Promise<string> }

const LINK = '/var/run'
const TARGET = '/run'
/** Older engines reach a container's files in another way. */
const FIRST_AFFECTED_API_MINOR = 43

const resolveLink = (path: string): string => path.replace(/^\/var\/run(?=\/|$)/, TARGET)

/** A bind without a colon is the target of an anonymous volume. */
const resolveBind = (bind: string): string =>
  bind
    .split(':')
    .map((part, index, parts) =>
      index === Math.min(1, parts.length - 1) ? resolveLink(part) : part,
    )
    .join(':')

const resolveKeys = <Value>(byPath: Record<string, Value>): Record<string, Value> =>
  Object.fromEntries(Object.entries(byPath).map(([path, value]) => [resolveLink(path), value]))

/**
 * The request with its targets in /var/run moved to /run; undefined if it has none. All move,
 * because the engine mounts them in the order of their depth.
 */
export const resolveLinkedMounts = (body: ContainerCreate): ContainerCreate | undefined => {
  const { Volumes, HostConfig } = body
  const { Binds, Mounts, Tmpfs } = HostConfig ?? {}
  const resolved = {
    ...body,
    ...(Volumes && { Volumes: resolveKeys(Volumes) }),
    ...(HostConfig && {
      HostConfig: {
        ...HostConfig,
        ...(Binds && { Binds: Binds.map(resolveBind) }),
        ...(Mounts && {
          Mounts: Mounts.map((mount) => ({ ...mount, Target: resolveLink(mount.Target) })),
        }),
        ...(Tmpfs && { Tmpfs: resolveKeys(Tmpfs) }),
      },
    }),
  }
  return JSON.stringify(resolved) === JSON.stringify(body) ? undefined : resolved
}

/**
 * Like `createContainer`. The fault came with a security patch that distributions apply to any
 * version, so the engine is tried. The request stays as it is unless the change is seen to help.
 */
export const createWithLinkedMounts = async (
  docker: LinkedMountsDocker,
  name: string,
  body: ContainerCreate,
): ReturnType<ContainerApi['createContainer']> => {
  const asWritten = await docker.createContainer(name, body)
  const resolved = resolveLinkedMounts(body)
  if (!resolved || Number((await docker.apiVersion()).split('.')[1]) < FIRST_AFFECTED_API_MINOR)
    return asWritten
  const isAffected = await docker.statPath(asWritten.Id, LINK).then(
    () => false,
    (error: unknown) => hasCause(error, 'mount-below-link'),
  )
  if (!isAffected) return asWritten

  // Neither container has run, and the engine keeps the volumes that a request names.
  await docker.removeContainer(asWritten.Id, { volumes: true })
  const moved = await docker.createContainer(name, resolved).catch((error: unknown) => {
    if (!hasCause(error, 'duplicate-mount')) throw error
  })
  if (moved) {
    const link = await docker.statPath(moved.Id, LINK).catch(() => undefined)
    if (link?.type === 'symlink' && link.target === TARGET) return moved
    await docker.removeContainer(moved.Id, { volumes: true })
  }
  return docker.createContainer(name, body)
}
