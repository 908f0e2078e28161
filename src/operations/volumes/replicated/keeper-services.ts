// Adds the two services that keep a replicated volume to a project, as if its file had them. Pure.

import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { ComposeService } from '../../../spec/compose/model.ts'
import { volumeName } from '../../../spec/compose/mounts.ts'
import { listVolumeKeys } from '../../../spec/compose/standby.ts'
import {
  COPY_COUNT,
  COPY_LABEL,
  copiesVolume,
  copyService,
  MOUNT_LABEL,
  mountService,
} from '../../../spec/service/replicated-volumes.ts'

/** On `one-host`, the users run together and have the kernel's caches and locks, as on a plain volume. */
export type Access = 'one-host' | 'all-hosts'

const NETWORK = 'serfnode-volumes'
const STARTED = { condition: 'service_started', required: true } as const

/** `accesses` is by the key of a volume. */
export const withKeepers = (
  project: LoadedProject,
  accesses: ReadonlyMap<string, Access>,
): LoadedProject => {
  if (accesses.size === 0) return project
  const users = Object.entries(project.services).map(([name, service]) => {
    const mounts = listVolumeKeys(service).flatMap((key) =>
      accesses.has(key) ? [[mountService(key), STARTED] as const] : [],
    )
    const depends_on = { ...service.depends_on, ...Object.fromEntries(mounts) }
    return [name, mounts.length > 0 ? { ...service, depends_on } : service] as const
  })
  const keepers = [...accesses].flatMap(([key, access]) => toKeepers(project, key, access))
  const volumes = [...accesses.keys()].map(
    (key) => [copiesVolume(key), { name: copiesVolume(volumeName(project, key)) }] as const,
  )
  // The copies ask for no password, so no other service may be on their network.
  const network = { name: `${project.name}_${NETWORK}`, ipam: {}, internal: true }
  return {
    ...project,
    services: Object.fromEntries([...users, ...keepers]),
    volumes: { ...project.volumes, ...Object.fromEntries(volumes) },
    networks: { ...project.networks, [NETWORK]: network },
  }
}

const toKeepers = (
  project: LoadedProject,
  key: string,
  access: Access,
): [string, ComposeService][] => {
  const volume = volumeName(project, key)
  const members = Array.from(
    { length: COPY_COUNT },
    (_, at) => `${project.name}-${copyService(key)}-${at + 1}`,
  )
  const common = {
    build: { context: project.source.directory, dockerfile: 'serfnode:volume' },
    pull_policy: 'build',
    environment: { COPIES: members.join(' ') },
    init: true,
    // The health check reads its report there, which must not outlast a power cut.
    tmpfs: ['/run'],
    restart: 'always',
    cap_add: ['SYS_ADMIN'],
    networks: { [NETWORK]: null },
    // A large volume takes hours to fill.
    healthcheck: {
      test: ['CMD', 'volume-health'],
      interval: '3s',
      retries: 1,
      start_period: '24h',
    },
  } satisfies ComposeService
  const copy: ComposeService = {
    ...common,
    command: ['volume-copy'],
    labels: { [COPY_LABEL]: volume, 'serfnode.recipe': 'volume' },
    scale: COPY_COUNT,
    volumes: [{ type: 'volume', source: copiesVolume(key), target: '/store' }],
    'x-serfnode': { members: true },
  }
  const mount: ComposeService = {
    ...common,
    command: ['volume-mount', access],
    labels: { [MOUNT_LABEL]: volume },
    security_opt: ['apparmor=unconfined', 'label=disable'],
    depends_on: { [copyService(key)]: STARTED },
    deploy: {
      update_config: { order: 'stop-first' },
      ...(access === 'all-hosts' && { mode: 'global' }),
    },
    'x-serfnode': {
      on_cut: access === 'all-hosts' ? 'both' : 'majority',
      // Without two copies it is unhealthy, and recovers by itself.
      restart_unhealthy: { after: '1m', times: 0 },
    },
  }
  return [
    [copyService(key), copy],
    [mountService(key), mount],
  ]
}
