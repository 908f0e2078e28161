// The field `ingress` of `GET /v1/hosts`. Read-only clients get it, so it has no key and no password's hash.

import * as v from 'valibot'
import {
  described,
  describedString,
  type InferReadonly,
  TimestampSchema,
} from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { StepsSchema } from './problem.ts'

const CertificateStatusSchema = v.strictObject({
  source: v.picklist(['own', 'local', 'acme']),
  state: described(
    v.picklist(['pending', 'failed', 'valid', 'expiring', 'expired']),
    '`pending` and `failed`: there is none yet. `expiring`: valid, but overdue for replacement.',
  ),
  expires: v.optional(TimestampSchema),
  renews: v.optional(TimestampSchema),
  failure: v.optional(
    described(
      v.strictObject({
        reason: v.string(),
        steps: StepsSchema,
        count: CountSchema,
        next_attempt: TimestampSchema,
        retry: v.optional(v.picklist(['running', 'waiting'])),
      }),
      'The last `count` orders or renewals have failed. `retry` is `running` once a new one is due, and `waiting` while a limit delays one that `up` has asked for.',
    ),
  ),
})

const UrlSchema = v.strictObject({
  url: describedString('With its port, unless that is 80 or 443.'),
  name: describedString('The host name in `url`.'),
  project: v.string(),
  service: v.string(),
  redirects_to: v.optional(
    describedString('For a name in `redirect_from`: the name of its route.'),
  ),
  taken_by: v.optional(
    describedString('The `PROJECT/SERVICE` that had the URL first, and serves it.'),
  ),
  earlier_guard: v.optional(
    described(v.literal(true), 'It has the guard of an earlier release, which may still run.'),
  ),
  hosts: described(
    v.array(v.string()),
    'The names of the hosts that have confirmed it. Empty while it lacks a valid certificate.',
  ),
  certificate: v.optional(CertificateStatusSchema),
})

const ProxySchema = v.strictObject({
  host: describedString('The id of its host.'),
  name: describedString('The name of its host.'),
  state: described(
    v.picklist(['current', 'outdated', 'starting', 'failed', 'unreachable']),
    '`current`: it has loaded all routes, certificates and settings.',
  ),
  problem: v.optional(v.string()),
})

export const IngressSchema = v.strictObject({
  urls: v.array(UrlSchema),
  proxies: v.array(ProxySchema),
  root: v.optional(describedString('The certificate of the authority for local names, in PEM.')),
})

export type IngressView = InferReadonly<typeof IngressSchema>
export type UrlView = IngressView['urls'][number]
export type CertificateView = NonNullable<UrlView['certificate']>
export type ProxyView = IngressView['proxies'][number]
