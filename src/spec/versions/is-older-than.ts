import { capabilityLabel } from './capabilities.ts'
import { type KeyVersion, listVersionedKeys } from './versioned-keys.ts'

/** A host's record, or its view. The view that a node of 1.0.0 gives has no capabilities. */
export type AdvertisingHost =
  | { engineLabels: Readonly<Record<string, string>> }
  | { capabilities?: readonly string[] | undefined }

/**
 * The one version check: whether the host lacks a key that `version` has introduced. It reads
 * capabilities, because old hosts do not tell their version. A version that was never released thus
 * counts as the released one whose keys it has.
 */
export const isOlderThan = (host: AdvertisingHost, version: KeyVersion): boolean =>
  listVersionedKeys().some(([name, { since }]) => since === version && !advertises(host, name))

const advertises = (host: AdvertisingHost, name: string): boolean =>
  'engineLabels' in host
    ? capabilityLabel(name) in host.engineLabels
    : (host.capabilities ?? []).includes(name)
