import type { SessionResources } from '../buildkit/session.ts'

/** Where BuildKit keeps a cache, such as `{ type: 'registry', attributes: { ref } }`. */
export type BuildCache = { type: string; attributes: Readonly<Record<string, string>> }

/** What only BuildKit's own API accepts. It reads the context from `folders` or `remote`. */
export type AdvancedBuildOptions = {
  /** By name: `local:FOLDER`, `docker-image://REF`, or a URL. */
  contexts?: Readonly<Record<string, string>>
  noCacheStages?: readonly string[]
  /** Such as `security.insecure`. */
  entitlements?: readonly string[]
  cacheExports?: readonly BuildCache[]
  /** The parameters of `provenance` and `sbom`. */
  attestations?: Readonly<Record<string, string>>
}

export type ImageBuildOptions = SessionResources & {
  tag: string
  /** Within the context, or the folder `dockerfile`; default `Dockerfile`. */
  dockerfile?: string | undefined
  /** A Git repository or the URL of an archive, which the engine fetches as the context. */
  remote?: string | undefined
  buildArgs?: Record<string, string>
  labels?: Record<string, string>
  /** With `advanced`, there may be several, separated by commas. */
  platform?: string | undefined
  noCache?: boolean
  /** The stage to build. */
  target?: string | undefined
  /** The network for RUN steps. */
  network?: string | undefined
  /** `name:ip`. */
  extraHosts?: readonly string[]
  /** Images. */
  cacheFrom?: readonly string[]
  /** Bytes. */
  shmSize?: number | undefined
  ulimits?: readonly { Name: string; Soft: number; Hard: number }[]
  /** Bytes. Only the classic builder limits memory. */
  memory?: number | undefined
  /** Check the registry for a newer base image. */
  pull?: boolean
  /** Use BuildKit instead of the classic builder. `if-available`: either can build this. */
  buildkit?: boolean | 'if-available'
  advanced?: AdvancedBuildOptions | undefined
}
