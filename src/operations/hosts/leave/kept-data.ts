// The data that stays on a machine after `leave`, and what to do with it. Pure.
import type { DockerVolume } from '../../../drivers/docker/client.ts'
import { parseReplicaId } from '../../../lib/replica-key.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { MANAGED_ROOT } from '../../../runtime/mounts/managed-root.ts'
import { COMPOSE_PROJECT_LABEL } from '../../../runtime/networks/desired-networks.ts'
import { originalLabels } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { isWithin } from '../../../spec/container/mount-path.ts'
import { type CopyRole, parseCopyName } from '../../../spec/service/volume-copies.ts'
import { type ClusterFacts, listDataFolders, serviceOf } from '../bound-to-host.ts'

export type KeptData = { type: 'volume' | 'folder'; name: string; content: string }

/** `folders` are those of projects in /srv/serfnode. A host whose node was dead or shut out has no `facts`. */
type MachineData = {
  volumes: readonly DockerVolume[]
  folders: readonly string[]
  facts?: ClusterFacts | undefined
}

const COPY_CONTENTS: Record<CopyRole, string> = {
  standby: 'a standby copy',
  superseded: 'older data',
  incoming: 'an unfinished copy',
  stage: 'a working copy',
  export: 'a working copy',
}

export const listKeptData = (machine: MachineData): KeptData[] => {
  const { volumes, folders, facts } = machine
  const mounted = facts ? listDataFolders(facts.services, facts.placement.self) : []
  const paths = new Set([
    ...folders,
    ...mounted
      .map(({ path }) => path)
      .filter((path) => !folders.some((root) => isWithin(path, root))),
  ])
  const toFolder = (name: string): KeptData => {
    const users = new Set(
      mounted.flatMap(({ path, service }) => (isWithin(path, name) ? service : [])),
    )
    const owner = [...users].join(', ') || `the project ${name.slice(MANAGED_ROOT.length + 1)}`
    return { type: 'folder', name, content: `the data of ${owner}` }
  }
  const toVolume = (volume: DockerVolume): KeptData | [] => {
    const content = describeVolume(volume, machine)
    return content ? { type: 'volume', name: volume.Name, content } : []
  }
  return [
    ...volumes.flatMap(toVolume).sort((a, b) => a.name.localeCompare(b.name)),
    ...[...paths].map(toFolder),
  ]
}

/** Undefined if it is nobody's that Serfnode knows. */
const describeVolume = (
  volume: DockerVolume,
  { volumes, facts }: MachineData,
): string | undefined => {
  const { Name, Labels } = volume
  const copy = parseCopyName(Name)
  const original = copy?.volume ?? Labels[LABEL.left] ?? Name
  const records = facts?.placement.volumes?.filter(({ name }) => name === original) ?? []
  const replica = volumes.find((each) => each.Labels[LABEL.left] === original)?.Labels[
    LABEL.replica
  ]
  const user = records[0] ?? (replica ? parseReplicaId(replica) : undefined)
  const project = (copy ? originalLabels(volume) : Labels)[COMPOSE_PROJECT_LABEL]
  const owner = user ? serviceOf(user) : project && `the project ${project}`
  if (copy) return `${COPY_CONTENTS[copy.role]} of ${owner ?? original}`
  if (!owner) return undefined
  return LABEL.left in Labels
    ? `empty; lets ${owner} find its anonymous volume`
    : `the data of ${owner}`
}

export const describeKeptData = (kept: readonly KeptData[], host: string): string[] => {
  if (kept.length === 0) return [`no data of a service was found on ${host}; its images stay`]
  const has = (type: KeptData['type']): boolean => kept.some((each) => each.type === type)
  const deletions = [has('volume') && 'docker volume rm VOLUME', has('folder') && 'rm -r FOLDER']
  return [
    `kept on ${host}, beside its images:`,
    ...kept.map(({ type, name, content }) => `  ${type} ${name}: ${content}`),
    ...(has('volume')
      ? ['Serfnode no longer protects these volumes from docker volume prune']
      : []),
    'to use it: a new cluster on that machine starts on what is listed as the data of a service or project; for copies and older data, see docs/reference/leave.md',
    `to delete data for good, on that machine: ${deletions.filter(Boolean).join(', or ')}`,
  ]
}
