import assert from 'node:assert/strict'
import { eventually } from '../eventually.ts'
import type { LabNode } from './nodes.ts'

const CATALOG = '/serfnode/serfnodes_by_id.json'

/** Waits until each node resolves the roles as expected. Undefined means that the name is unknown. */
export const untilNames = (
  nodes: readonly LabNode[],
  expected: Readonly<Record<string, string | undefined>>,
): Promise<void> =>
  eventually(
    async () => {
      for (const node of nodes) {
        const roles = Object.keys(expected)
        const addresses = await Promise.all(roles.map((role) => node.resolved(role)))
        const pairs = roles.map((role, index) => [role, addresses[index]])
        assert.deepEqual(Object.fromEntries(pairs), expected, node.container)
      }
    },
    { every: 300 },
  )

/** Waits until the nodes' catalog files are identical, byte for byte, and list `services` entries. */
export const untilSameCatalogs = (nodes: readonly LabNode[], services: number): Promise<void> =>
  eventually(
    async () => {
      const [first = '', ...others] = await Promise.all(
        nodes.map((node) => node.inside('cat', CATALOG)),
      )
      for (const other of others) assert.equal(other, first)
      assert.equal(Object.keys(JSON.parse(first)).length, services)
    },
    { every: 300 },
  )
