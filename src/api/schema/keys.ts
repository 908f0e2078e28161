// The bodies of the routes that replace the cluster's secret.
import * as v from 'valibot'
import { described, describedString } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { ShortStringSchema } from './requests.ts'

export const ReplaceSecretBodySchema = v.strictObject({
  exclude: v.optional(
    described(
      v.pipe(v.array(ShortStringSchema), v.maxLength(1_000)),
      'Names or ids of members or hosts that do not get the new secret.',
    ),
  ),
})

export const RejoinBodySchema = v.strictObject({
  token: describedString('A token with the current secret of the cluster.'),
})

export const ReplacedSecretSchema = v.strictObject({
  cluster: describedString('The new public id of the cluster.'),
  members: described(CountSchema, 'How many members have the new secret.'),
  pending: described(v.array(v.string()), 'Those of them that have not switched to it yet.'),
  away: described(
    v.array(v.strictObject({ name: v.string(), kind: v.picklist(['host', 'node', 'serf']) })),
    'Members that need the new token to come back, or the new keys if they are plain Serf agents.',
  ),
  shut_out: described(v.array(v.string()), 'Removed or excluded members that were running.'),
})

const namesOf = (description: string) => described(v.array(v.string()), description)

export const IngressKeysSchema = v.strictObject({
  cluster: v.optional(
    describedString(
      'The public id of its secret, if this host knows that it has replaced another.',
    ),
  ),
  ingress: v.optional(
    described(
      v.strictObject({
        pending: described(
          v.array(v.strictObject({ step: v.string(), failure: v.optional(v.string()) })),
          'What the hosts have yet to do, and why the last attempt has failed.',
        ),
        unreachable: namesOf('Hosts whose proxies may still use the old keys.'),
        own_certificates: namesOf("Names with a certificate of the user's own."),
        basic_auth: namesOf('URLs with passwords.'),
        acme_dns: namesOf('Projects with credentials for DNS.'),
        has_local_root: described(v.boolean(), 'Whether the cluster has a local authority.'),
      }),
      'Absent if the secret was never replaced, or if there are no routes and no keys.',
    ),
  ),
})
