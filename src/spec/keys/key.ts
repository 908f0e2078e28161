// The shape of an entry of the key table.

import type { ContainerConfig, HostConfig } from '../../drivers/docker/container-types.ts'
import type { ComposeService } from '../compose/model.ts'
import type { ComposeParsers } from '../compose/parse/parsers.ts'
import type { RawChild } from '../container/raw-child.ts'
import type { FieldSpec, ValueParser } from '../yaml/value-parser.ts'

/** Fields of the request that creates a container. */
export type EngineConfig = { config?: Omit<ContainerConfig, 'Image'>; host?: HostConfig }

/** How far Serfnode supports a key of a service whose value is a `T`. */
export type Support<T = never> = {
  level: 'supported' | 'partial' | 'ignored' | 'rejected'
  /** How a partial key differs, why one is ignored, or what to use instead of a rejected one. */
  note?: string
  /** Names what is rejected in this value, if anything. Without it, every value is rejected. */
  findRejected?: (value: T) => string | undefined
}

export type ServiceKey<T> = {
  /**
   * A parser that only Compose files need is picked from `compose`, which keeps it out of the
   * agent.
   */
  parser: ValueParser<T> | ((compose: ComposeParsers) => ValueParser<T>)
  /** Whether `false`, `[]` or `{}` means something else than leaving the key out. */
  keepsEmpty?: true
  /** For services and children. Absent if the key needs more than its own value to take effect. */
  convert?: (value: T) => EngineConfig
  /** Supported, unless given. */
  support?: Support<T>
  /** The support of nested keys, by their dotted path. */
  parts?: Readonly<Record<string, Support<T>>>
}

type ChildKey<T> =
  | { child: FieldSpec<T> }
  // A child uses the parser of services unless it names its own.
  | { parser: ValueParser<T>; child: { description: string; parser?: never } }

/** `hint` says what to write instead. */
type NoChildKey = { child: { hint: string } }

/** Has an entry for every key of the two models, with a parser of the right type for each. */
export type KeyTable = {
  [K in keyof ComposeService | keyof RawChild]: (K extends keyof ComposeService
    ? ServiceKey<Exclude<ComposeService[K], undefined>>
    : unknown) &
    (K extends keyof RawChild ? ChildKey<RawChild[K]> : NoChildKey)
}

export const SUPPORTED: Support<unknown> = { level: 'supported' }

export const partial = (note: string): Support<unknown> => ({ level: 'partial', note })

export const ignored = (note: string): Support<unknown> => ({ level: 'ignored', note })

export const rejected = <T = unknown>(
  note: string,
  findRejected?: (value: T) => string | undefined,
): Support<T> => ({ level: 'rejected', note, ...(findRejected && { findRejected }) })

export const NOT_FOR_CHILDREN = { hint: 'this Compose key is not supported for a child' }

/** A namespace mode, if it joins the namespace of another container. */
export const findSharedNamespace = (mode: string): string | undefined =>
  /^(service|container):/.test(mode) ? mode : undefined

/** A namespace mode, if it names a container. Hosts can follow only a service. */
const findContainerMode = (mode: string): string | undefined =>
  mode.startsWith('container:') ? mode : undefined

/** The NAME of the namespace mode `service:NAME`. */
export const sharedService = (mode = ''): string | undefined => /^service:(.*)$/.exec(mode)?.[1]

export const SERVICE_NAMESPACE = rejected(
  'use `service:NAME`, with both containers in one project',
  findContainerMode,
)
