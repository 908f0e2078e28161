import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { Partition } from '../../src/cluster/partition/partition.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { labNames } from '../../test/support/lab/names.ts'
import type { LabNode } from '../../test/support/lab/nodes.ts'
import { lookupAddress } from '../kit/hosts-file.ts'
import { type MemberLog, nodeMemberLog } from './member-log.ts'

type ContainerPaths = {
  HostsPath: string
  LogPath: string
  Mounts: { Destination: string; Source: string }[]
}

/** Finds the paths of a lab container's files on this machine. */
export const findContainerFiles = async (lab: Lab, host: string, container: string) => {
  const format = ['inspect', '-f', '{{json .}}', container]
  const inspected: ContainerPaths = JSON.parse(await lab.host(host).docker(...format))
  const localPath = (path: string) =>
    join(labNames(lab.id).data, host, relative('/var/lib/docker', path))
  const shared = inspected.Mounts.find(({ Destination }) => Destination === '/serfnode')
  return {
    hosts: localPath(inspected.HostsPath),
    log: localPath(inspected.LogPath),
    ...(shared && { shared: localPath(shared.Source) }),
  }
}

/** A lab node that is observed through its files, without sending it requests. */
export type WatchedNode = {
  node: LabNode
  role: string
  host: string
  /** Looks up a role in its hosts file. */
  lookup: (role: string) => string | undefined
  /** Undefined while its container is down or has only just started. */
  partition: () => Partition | undefined
  memberLog: MemberLog
}

export const watchNode = async (lab: Lab, node: LabNode): Promise<WatchedNode> => {
  const { hosts, log, shared } = await findContainerFiles(lab, node.host.name, node.container)
  if (shared === undefined) throw new Error(`${node.container} has no volume at /serfnode`)
  return {
    node,
    role: node.container,
    host: node.host.name,
    lookup: (role) => lookupAddress(hosts, role),
    partition: () => {
      try {
        return JSON.parse(readFileSync(join(shared, 'partition.json'), 'utf8'))
      } catch {
        return undefined
      }
    },
    memberLog: nodeMemberLog(log),
  }
}

/** Whether every node sees all others, and resolves every role to the address of its host. */
export const isConverged = (nodes: readonly WatchedNode[]): boolean =>
  nodes.every(({ partition, lookup }) => {
    const state = partition()
    if (!state || state.split || state.isolated) return false
    if (state.seen !== nodes.length || state.known !== nodes.length) return false
    return nodes.every(({ role, node }) => lookup(role) === node.host.address)
  })
