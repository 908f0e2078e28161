import { isNodeDnsName } from '../catalog/node-names.ts'
import type { Endpoint } from './way.ts'

/**
 * Where this node reaches each port of another one under its own number, by member name; only of those that
 * are known by the names of their nodes.
 */
export const nodeAddresses = (endpoints: ReadonlyMap<string, Endpoint>): Map<string, string> =>
  new Map(
    [...endpoints.values()].flatMap(({ name, members: [id], ip }) =>
      isNodeDnsName(name) && id !== undefined ? [[id, ip]] : [],
    ),
  )
