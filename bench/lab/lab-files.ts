import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { Partition } from '../../src/cluster/partition/partition.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { labNames } from '../../test/support/lab/names.ts'
import type { LabNode } from '../../test/support/lab/nodes.ts'
import { addressIn } from '../kit/hosts-file.ts'
import { nodeSights, type Sights } from './sights.ts'

type Inspected = {
  HostsPath: string
  LogPath: string
  Mounts: { Destination: string; Source: string }[]
}

/** Where the files of a container of the lab are on this machine. */
export const filesOf = async (lab: Lab, host: string, container: string) => {
  const format = ['inspect', '-f', '{{json .}}', container]
  const inspected: Inspected = JSON.parse(await lab.host(host).docker(...format))
  const here = (path: string) =>
    join(labNames(lab.id).data, host, relative('/var/lib/docker', path))
  const shared = inspected.Mounts.find(({ Destination }) => Destination === '/serfnode')
  return {
    hosts: here(inspected.HostsPath),
    log: here(inspected.LogPath),
    ...(shared && { shared: here(shared.Source) }),
  }
}

/** A node of the lab that is read without asking it. */
export type WatchedNode = {
  node: LabNode
  role: string
  host: string
  /** What its hosts file has for a role. */
  addressOf: (role: string) => string | undefined
  /** undefined while its container is down, or has just come up. */
  partition: () => Partition | undefined
  sights: Sights
}

export const watchNode = async (lab: Lab, node: LabNode): Promise<WatchedNode> => {
  const { hosts, log, shared } = await filesOf(lab, node.host.name, node.container)
  if (shared === undefined) throw new Error(`${node.container} has no volume at /serfnode`)
  return {
    node,
    role: node.container,
    host: node.host.name,
    addressOf: (role) => addressIn(hosts, role),
    partition: () => {
      try {
        return JSON.parse(readFileSync(join(shared, 'partition.json'), 'utf8'))
      } catch {
        return undefined
      }
    },
    sights: nodeSights(log),
  }
}

/** Whether every node sees all, misses nobody, and has every name at the address of its host. */
export const isWhole = (nodes: readonly WatchedNode[]): boolean =>
  nodes.every(({ partition, addressOf }) => {
    const found = partition()
    if (!found || found.split || found.isolated) return false
    if (found.seen !== nodes.length || found.known !== nodes.length) return false
    return nodes.every(({ role, node }) => addressOf(role) === node.host.address)
  })
