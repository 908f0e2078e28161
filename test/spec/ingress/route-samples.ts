import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RouteKeyName } from '../../../src/spec/ingress/route-keys.ts'
import type { Route } from '../../../src/spec/ingress/routes.ts'
import { HASHES, issue } from './secrets.ts'

const PAGE_FILE = join(import.meta.dirname, 'outage.html')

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
  outage_page: [PAGE_FILE, readFileSync(PAGE_FILE, 'utf8')],
  sticky: ['true', true],
  access_log: ['true', true],
  hsts: ['true', true],
  response_headers: [
    '{ x-frame-options: DENY, Server: "" }',
    { 'x-frame-options': 'DENY', Server: '' },
  ],
  compress: ['true', true],
  protocol: ['h2c', 'h2c'],
}
