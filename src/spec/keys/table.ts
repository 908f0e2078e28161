// The one table of the keys of a container, for a service of a Compose file and for a child in
// serfnode.yml. Parsing, the conversion to the engine's request, the check for unsupported keys,
// both reference pages and serfnode.schema.json derive from it.

import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import type { ComposeService } from '../compose/model.ts'
import type { RawChild } from '../container/raw-child.ts'
import type { FieldSpecs } from '../yaml/value-parser.ts'
import { IMAGE_KEYS } from './image-keys.ts'
import { type KeyTable, type ServiceKey, SUPPORTED, type Support } from './key.ts'
import { LIFECYCLE_KEYS } from './lifecycle-keys.ts'
import { NETWORK_KEYS, SHARED_NETWORK } from './network-keys.ts'
import { PROCESS_KEYS } from './process-keys.ts'
import { RESOURCE_KEYS } from './resource-keys.ts'
import { SECURITY_KEYS } from './security-keys.ts'
import { STORAGE_KEYS } from './storage-keys.ts'

const KEYS: KeyTable = {
  ...IMAGE_KEYS,
  ...PROCESS_KEYS,
  ...STORAGE_KEYS,
  ...NETWORK_KEYS,
  ...LIFECYCLE_KEYS,
  ...RESOURCE_KEYS,
  ...SECURITY_KEYS,
}

const entries = Object.entries(KEYS)

/** `KeyTable` ties each entry to the type of its key; a loop over all of them cannot. */
export const serviceKeys = entries.filter(([, key]) => 'parser' in key) as unknown as readonly [
  name: keyof ComposeService,
  key: ServiceKey<unknown>,
][]

export const childKeys = Object.fromEntries(
  entries.flatMap(([name, key]) =>
    'hint' in key.child
      ? []
      : [[name, { ...('parser' in key && { parser: key.parser }), ...key.child }]],
  ),
) as FieldSpecs<RawChild>

/** What to write instead of the keys of early Compose formats. */
export const obsoleteKeyHints: Readonly<Record<string, string>> = {
  log_driver: 'use "logging"',
  log_opt: 'use "logging"',
  net: 'use "network_mode"',
  volume_driver: 'set "driver" in the top-level "volumes" of a Compose file',
}

/** What to write instead of the Compose keys that children do not have. */
export const childKeyHints: Readonly<Record<string, string>> = {
  ...obsoleteKeyHints,
  ...Object.fromEntries(
    entries.flatMap(([name, { child }]) => ('hint' in child ? [[name, child.hint]] : [])),
  ),
  extends: 'use YAML anchors and "<<"',
  net: SHARED_NETWORK.hint,
}

/** A key of a service, or a key nested in it, such as `deploy.mode`. */
export type SupportRow = { key: keyof ComposeService; path: string; support: Support<unknown> }

export const supportRows = (): SupportRow[] =>
  serviceKeys.flatMap(([key, { support = SUPPORTED, parts = {} }]) => [
    { key, path: key, support },
    ...Object.entries(parts).map(([part, support]) => ({ key, path: `${key}.${part}`, support })),
  ])

/** Converts the keys that need nothing but their own value. Mounts and ports are not among them. */
export const toEngineConfig = (
  service: ComposeService,
): { config: Omit<ContainerConfig, 'Image'>; host: HostConfig } => {
  const fragments = serviceKeys.flatMap(([name, { convert }]) =>
    convert && service[name] !== undefined ? convert(service[name]) : [],
  )
  // `deploy`, `devices` and `gpus` each contribute requests.
  const DeviceRequests = fragments.flatMap(({ host }) => host?.DeviceRequests ?? [])
  const { DeviceRequests: _, ...host } = Object.assign({}, ...fragments.map(({ host }) => host))
  return {
    config: Object.assign({}, ...fragments.map(({ config }) => config)),
    host: { ...host, ...(DeviceRequests.length > 0 && { DeviceRequests }) },
  }
}
