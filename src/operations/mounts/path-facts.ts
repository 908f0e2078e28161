// What is known about a project's mounted paths when `up` decides on them.

import { posix } from 'node:path'
import type { NextStep } from '../../lib/steps.ts'
import { MANAGED_ROOT } from '../../runtime/mounts/managed-root.ts'
import { MISSING, type PathScan } from '../../runtime/mounts/probe/scan-path.ts'
import type { ProjectMount } from '../../spec/compose/project-paths.ts'
import { isWithin } from '../../spec/container/mount-path.ts'
import type { MountedPath } from '../../spec/service/mounted-paths.ts'
import type { MountView } from '../../views/mount-view.ts'

/** A host's record of a data folder, which outlasts `down`. `sent` is the hash of what it was filled with. */
export type FolderNote = { path: string; source: string; sent?: string | undefined }

export type HostPaths = { scans: ReadonlyMap<string, PathScan>; notes: readonly FolderNote[] }

export type DeployedMount = MountView & { service: string }

export type PathFacts = {
  project: string
  directory: string
  /** The id of the host that takes the command. */
  self: string
  /** That host has the Compose file, so it is no laptop. */
  isOnHost: boolean
  /** Of all hosts, by id. */
  names: ReadonlyMap<string, string>
  /** Of the hosts that have answered, by id, `self` first. */
  hosts: ReadonlyMap<string, HostPaths>
  /** The paths beside the Compose file. */
  local: ReadonlyMap<string, PathScan>
  deployed: readonly DeployedMount[]
}

/** A mount of a service that is being deployed. */
export type PlacedMount = ProjectMount & {
  selectsHosts: boolean
  isGlobal: boolean
  /** The file spreads its replicas over hosts, each of which then has its own data. */
  isPerHost: boolean
  /** Not `create_host_path: false`. */
  mayCreate: boolean
}

export type MountPlan = {
  mount: PlacedMount
  result: MountedPath
  /** No host has this data folder yet. */
  isNew?: boolean
  /** Where `result.copy` is read, unless a host has it already. */
  copyFrom?: { hostId: string } | 'local' | 'empty'
  warning?: string | undefined
  /** Why it cannot be deployed. */
  problem?: string | undefined
  /** What to do about `problem`. */
  steps?: readonly NextStep[] | undefined
}

export const scanOn = ({ hosts }: PathFacts, hostId: string, path: string): PathScan =>
  hosts.get(hostId)?.scans.get(path) ?? MISSING

export const scanHere = ({ local }: PathFacts, path: string): PathScan => local.get(path) ?? MISSING

export const listHolders = (facts: PathFacts, path: string): string[] =>
  [...facts.hosts.keys()].filter((id) => scanOn(facts, id, path).hasContent)

export const listAbsentHosts = ({ names, hosts }: PathFacts): string[] =>
  [...names.keys()].filter((id) => !hosts.has(id))

export const nameHosts = ({ names }: PathFacts, ids: readonly string[]): string =>
  ids.map((id) => names.get(id) ?? id).join(' and ')

/** The same for every checkout: `../logs` of `shop` is `/srv/serfnode/shop/_parent/logs`. */
export const managedSource = (project: string, path: string): string =>
  posix.join(MANAGED_ROOT, project, path.replace(/(?<=^|\/)\.\.(?=\/|$)/g, '_parent'))

export const isManaged = (source: string): boolean => isWithin(source, MANAGED_ROOT)

export const notesFolder = (project: string): string => `${MANAGED_ROOT}/.notes/${project}`
