import assert from 'node:assert/strict'
import { eventually } from '../eventually.ts'
import type { LabNode } from './nodes.ts'

const CATALOG = '/serfnode/serfnodes_by_id.json'

/** Waits until each of `nodes` resolves the roles as wanted; undefined: it does not know the name. */
export const untilNames = (
  nodes: readonly LabNode[],
  wanted: Readonly<Record<string, string | undefined>>,
): Promise<void> =>
  eventually(
    async () => {
      for (const node of nodes) {
        const roles = Object.keys(wanted)
        const found = await Promise.all(roles.map((role) => node.resolved(role)))
        const pairs = roles.map((role, at) => [role, found[at]])
        assert.deepEqual(Object.fromEntries(pairs), wanted, node.container)
      }
    },
    { every: 300 },
  )

/** Waits until the nodes show their children the same services, byte for byte, and so many. */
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
