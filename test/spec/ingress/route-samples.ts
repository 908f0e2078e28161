import type { RouteKeyName } from '../../../src/spec/ingress/route-keys.ts'
import type { Route } from '../../../src/spec/ingress/routes.ts'
import { HASHES, issue } from './secrets.ts'

export const OWN = issue('a.test')

/** The value in a Compose file, and the stored one. */
export const ROUTE_SAMPLES: {
  [Name in RouteKeyName]: [written: string, stored: NonNullable<Route[Name]>]
} = {
  strip_path: ['true', true],
  redirect_from: ['www.a.test', ['www.a.test']],
  users: ['users', [{ name: 'ann', hash: HASHES.bcrypt }]],
  allow: ['10.0.0.1', ['10.0.0.1/32']],
  certificate: ['own', { chain: `${OWN.leaf}${OWN.root}`, key: OWN.key }],
}
