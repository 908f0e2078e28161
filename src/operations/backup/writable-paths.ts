// The folders and files of hosts to which the services of a project write. Pure.
import { isSystemPath, isWithin, UNIVERSAL_PATHS } from '../../spec/container/mount-path.ts'
import type { ServiceView } from '../../views/service-view.ts'

export type WritablePath = {
  /** As the Compose file has it, such as `./uploads`. */
  path: string
  /** On the host. */
  source: string
  /** An id. */
  host: string
  services: string[]
}

/** A path within another is part of that. */
export const listWritablePaths = (
  services: readonly Pick<ServiceView, 'name' | 'mounts'>[],
): WritablePath[] => {
  const mounts = services.flatMap(({ name, mounts = [] }) =>
    mounts
      .filter(
        ({ is_writable, source }) =>
          is_writable && !isSystemPath(source) && !UNIVERSAL_PATHS.test(source),
      )
      .flatMap(({ source, path = source, hosts }) =>
        hosts.map((host) => ({ name, path, source, host })),
      ),
  )
  const paths: WritablePath[] = []
  for (const { name, ...mount } of mounts.sort((a, b) => a.source.length - b.source.length)) {
    const outer = paths.find(
      ({ host, source }) => host === mount.host && isWithin(mount.source, source),
    )
    if (!outer) paths.push({ ...mount, services: [name] })
    else if (!outer.services.includes(name)) outer.services.push(name)
  }
  return paths
}
