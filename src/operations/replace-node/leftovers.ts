// The names of the containers say how far a replacement has come. Pure.

import { backupSuffix, primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { ContainerSummary } from '../../drivers/docker/client.ts'
import { LABEL } from '../../runtime/labels.ts'

export const findNamed = (nodes: readonly ContainerSummary[], name: string) =>
  nodes.find((node) => primaryContainerName(node) === name)

/** The nodes that were set aside for a new node `name`, the newest first. */
export const findBackups = (nodes: readonly ContainerSummary[], name: string) =>
  nodes.filter((node) => isBackup(node, name)).sort((a, b) => b.Created - a.Created)

export const isBackup = (node: ContainerSummary, name: string): boolean =>
  primaryContainerName(node) === `${name}${backupSuffix(node.Id)}`

/** `deploy` copies the token into a node before its start. Without it, the node founds a cluster. */
export const findUnfinished = (nodes: readonly ContainerSummary[], name: string) =>
  findNamed(
    nodes.filter(({ State, Labels }) => State === 'created' && LABEL.deployed in Labels),
    name,
  )

/** The containers which show that a change to the node `name` is under way, or was interrupted. */
export const listLeftovers = (nodes: readonly ContainerSummary[], name: string) =>
  [...findBackups(nodes, name), findUnfinished(nodes, name)].filter((node) => node !== undefined)
